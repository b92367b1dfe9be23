package dev.muster.persistence.plugin;

import dev.muster.persistence.Slices;

/**
 * One of {@code count} interleaved subsets of the slices (hash buckets of persistence ids): those for which
 * {@code slice % count == index}.
 */
public record SliceStripe(int index, int count) {
    public static final SliceStripe ALL = new SliceStripe(0, 1);

    public SliceStripe {
        if (count < 1 || count > Slices.COUNT || index < 0 || index >= count) {
            throw new IllegalArgumentException("a stripe must be one of 1 to " + Slices.COUNT
                    + " stripes, counted from 0, was " + index + " of " + count);
        }
    }

    public boolean contains(String persistenceId) {
        return Slices.of(persistenceId) % count == index;
    }
}
