package dev.muster.persistence.cassandra;

/**
 * How many rows to ask for at once. Cassandra counts rows and not bytes, and has to read a whole page before its timeout is over, so a page is
 * sized by those before.
 */
record PageSize(int rows) {
    /** Whatever is in them, so many rows are read in time. */
    static final PageSize INITIAL = new PageSize(20);

    private static final int MAX_ROWS = 5_000;
    private static final long TARGET_BYTES = 1 << 20;

    /** The next page, after one with rows of so many bytes in all: about a mebibyte, and at most ten times as many rows. */
    PageSize nextAfter(int readRows, long readBytes) {
        long fitting = TARGET_BYTES * Math.max(1, readRows) / Math.max(1, readBytes);
        return new PageSize((int) Math.max(1, Math.min(fitting, Math.min(MAX_ROWS, 10L * rows))));
    }
}
