// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.File;
import java.util.Arrays;

/** Two threads check and replace the blocks of a heap of 256 MiB, until the file "end" exists. */
public class Heap {
    static void work() {
        long[][] blocks = new long[2048][];
        for (long round = 0; !new File("end").exists(); round++) {
            for (int i = 0; i < blocks.length; i++) {
                long expected = (round - 1) * blocks.length + i;
                if (round > 0 && Arrays.stream(blocks[i]).anyMatch(word -> word != expected))
                    System.exit(1);
                blocks[i] = new long[8192];
                Arrays.fill(blocks[i], expected + blocks.length);
            }
            System.out.println(round);
        }
    }

    public static void main(String[] args) {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> System.exit(1));
        new Thread(Heap::work).start();
        work();
    }
}
