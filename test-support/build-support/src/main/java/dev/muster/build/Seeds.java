package dev.muster.build;

/** Shortens the random searches of {@code verify}. The stage {@code seeds} of {@code .ci/full} runs them in full. */
public final class Seeds {
    private Seeds() {}

    /**
     * Returns how many of {@code all} seeds to run: a fifth, or all with {@code -Dmuster.all-seeds}. A search for a
     * planted fault must not use this, because it needs the seeds that find the fault.
     */
    public static int share(int all) {
        return Boolean.getBoolean("muster.all-seeds") ? all : (all + 4) / 5;
    }
}
