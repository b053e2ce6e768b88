// SPDX-License-Identifier: GPL-2.0-or-later
// Hashes data that passes through temporary files. See test/it/interrupted.t.
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.zip.CRC32;

public class Chain {
	public static void main(String[] arguments) throws Exception {
		final Random random = new Random(1);
		final CRC32 sum = new CRC32();

		try (PrintStream sums = new PrintStream("sums")) {
			for (int step = 1; step <= Integer.parseInt(System.getenv("STEPS")); step++) {
				final Path file = Files.createTempFile("chain", null);
				final byte[] data = new byte[1 << 20];

				random.nextBytes(data);
				Files.write(file, data);
				Thread.sleep(80);
				sum.update(Files.readAllBytes(file));
				Files.delete(file);
				sums.println(sum.getValue());
				System.out.println(step + " " + sum.getValue());
			}
			while (!Files.exists(Path.of(System.getenv("END"))))
				Thread.sleep(50);
		}
	}
}
