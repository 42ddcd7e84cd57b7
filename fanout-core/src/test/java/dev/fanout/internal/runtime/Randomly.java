// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Tries a property on many random inputs. A failure names its seed, and {@link #once} repeats it. */
public final class Randomly {

    private static final long SEED = chooseSeed();

    private Randomly() {}

    /** {@code -Dfanout.seed=N} chooses other inputs, and {@code -Dfanout.seed=random} draws and prints a seed. */
    private static long chooseSeed() {
        if (!"random".equals(System.getProperty("fanout.seed"))) {
            return Long.getLong("fanout.seed", 1);
        }
        long seed = new Random().nextLong(Long.MAX_VALUE);
        System.out.println("-Dfanout.seed=" + seed);
        return seed;
    }

    /** Tries so many times, each with a seed of its own. */
    public static void times(int tries, Consumer<Random> property) {
        Random seeds = new Random(SEED);
        for (int i = 0; i < tries; i++) {
            once(seeds.nextLong(), property);
        }
    }

    /** Tries with one seed: what was found goes on as a named test. */
    public static void once(long seed, Consumer<Random> property) {
        try {
            property.accept(new Random(seed));
        } catch (AssertionError | RuntimeException failure) {
            throw new AssertionError("with seed " + seed + "L: " + failure.getMessage(), failure);
        }
    }

    /** A number from low to high, both included. */
    public static int between(Random random, int low, int high) {
        return low + random.nextInt(high - low + 1);
    }

    /** So many numbers from 0 to high, included. */
    public static List<Integer> numbers(Random random, int count, int high) {
        return IntStream.range(0, count).mapToObj(i -> random.nextInt(high + 1)).toList();
    }
}
