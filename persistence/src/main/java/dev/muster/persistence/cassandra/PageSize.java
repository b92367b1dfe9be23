package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Statement;

/**
 * An adaptive page size for event queries. Cassandra limits pages by rows instead of bytes, and must read a whole page
 * within its timeout, so each page is sized from the row sizes of the previous one.
 */
record PageSize(int rows) {
    /** The size of a query's first page, which is small enough to be read in time even if the rows are very large. */
    static final PageSize INITIAL = new PageSize(20);

    private static final int MAX_ROWS = 5_000;
    private static final long TARGET_BYTES = 1 << 20;

    /** Returns a size that makes the next page about 1 MiB, growing at most tenfold per page. */
    PageSize nextAfter(int readRows, long readBytes) {
        long fitting = TARGET_BYTES * Math.max(1, readRows) / Math.max(1, readBytes);
        return new PageSize((int) Math.max(1, Math.min(fitting, Math.min(MAX_ROWS, 10L * rows))));
    }

    /** Returns the size with which a page that has failed is tried again. */
    PageSize afterFailure() {
        return new PageSize(Math.max(1, rows / 20));
    }

    /** Returns the size with which a page was read, which is lower than the requested one after a failure. */
    static PageSize of(AsyncResultSet page) {
        return new PageSize(((Statement<?>) page.getExecutionInfo().getRequest()).getPageSize());
    }
}
