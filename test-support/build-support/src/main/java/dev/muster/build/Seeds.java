package dev.muster.build;

/** Shortens the random searches of {@code verify}. The stage {@code seeds} of {@code .ci/full} runs them in full. */
public final class Seeds {
    private Seeds() {}

    /**
     * Returns how many of {@code all} seeds to run: a fifth, or all with {@code -Dmuster.all-seeds}. A search for a
     * planted fault must not use this, because it needs the seeds that find the fault.
     */
    public static int share(int all) {
        return share(all, (all + 4) / 5);
    }

    /** Is like {@link #share(int)}, for a search of which even a fifth would take too long. */
    public static int share(int all, int inVerify) {
        return Boolean.getBoolean("muster.all-seeds") ? all : inVerify;
    }
}
