// Obeys the few commands of the sqlite3 shell that rounds.sh uses. test/lab/mkprograms builds it once with each driver.
package main

import (
	"bufio"
	"database/sql"
	"fmt"
	"log"
	"os"
	"strings"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Prints the only column of each row.
func run(db *sql.DB, statement string) {
	rows, err := db.Query(statement)
	check(err)
	for rows.Next() {
		var text string
		check(rows.Scan(&text))
		fmt.Println(text)
	}
	check(rows.Err())
}

func main() {
	connections := map[string]*sql.DB{}
	current := "0"
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		words := strings.Fields(lines.Text())
		switch {
		case words[0] == ".open":
			db, err := sql.Open(sql.Drivers()[0], words[1])
			check(err)
			db.SetMaxOpenConns(1)
			connections[current] = db
		case words[0] == ".connection" && words[1] == "close":
			check(connections[words[2]].Close())
		case words[0] == ".connection":
			current = words[1]
		default:
			run(connections[current], lines.Text())
		}
	}
	check(lines.Err())
}
