package dev.muster.runtime;

import dev.muster.persistence.reading.StoreReader;
import dev.muster.runtime.node.Reach;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * The ids of the stored entities of one type, across the cluster. Obtain it from {@link Node#ids} or {@link EntityContext#ids}.
 *
 * <pre>{@code
 * for (String id : node.ids(Cart.class)) {
 *     node.entity(Cart.class, id).await(new Cart.Reprice());
 * }
 *
 * EntityIds.Page first = node.ids(Cart.class).page(100);
 * EntityIds.Page second = node.ids(Cart.class).after(first.next().orElseThrow()).page(100);
 * }</pre>
 *
 * <p>An entity is listed if it has stored anything since it was last erased: an event, a state, a reply, a message or a
 * reminder. Listing reads the store directly. It activates no entity and does not disturb active ones.
 *
 * <p>Each id appears at most once. An entity that is created or erased during the listing may or may not appear, and
 * all others do. SQLite and PostgreSQL list ids in the order of their UTF-8 bytes, and read only the rows of this type.
 * Cassandra lists them in hash order, and a complete listing scans the rows of all types.
 *
 * <p>Reading a page blocks the calling thread for at most 8 seconds, so do not list ids in an entity's handler. It
 * throws {@link IllegalStateException} if the store fails or does not respond in time, or if the node has stopped. This
 * class is immutable and holds no resources.
 */
public final class EntityIds implements Iterable<String> {
    private final Reach.IdReader reader;
    private final Optional<String> cursor;

    /**
     * One page of ids.
     *
     * @param ids may have fewer ids than requested, or none, even though more follow, because a page examines a limited
     *     number of rows
     * @param next the cursor to pass to {@link #after} for the next page; empty after the last page
     */
    public record Page(List<String> ids, Optional<String> next) {
        /** Copies the ids. */
        public Page {
            ids = List.copyOf(ids);
            Objects.requireNonNull(next, "next");
        }
    }

    EntityIds(Reach.IdReader reader, Optional<String> cursor) {
        this.reader = reader;
        this.cursor = cursor;
    }

    /**
     * Returns the ids that follow an earlier page. A cursor is URL-safe text that works on any node of the cluster and
     * does not expire. It may contain an entity id in encoded form.
     *
     * @param pageCursor the {@link Page#next} of a page of the same entity type. Any other text makes the first read
     *     throw {@link IllegalArgumentException}
     */
    public EntityIds after(String pageCursor) {
        return new EntityIds(reader, Optional.of(Objects.requireNonNull(pageCursor, "pageCursor")));
    }

    /**
     * Reads the first page of these ids.
     *
     * @param limit the maximum number of ids, from 1 to 1,000
     * @throws IllegalArgumentException if the limit is out of range or the cursor is invalid
     */
    public Page page(int limit) {
        return reader.read(cursor, limit);
    }

    /** Returns an iterator that reads pages as it needs them. After a failed read, the next call tries it again. */
    @Override
    public Iterator<String> iterator() {
        return new PagingIterator(this);
    }

    @Override
    public Spliterator<String> spliterator() {
        return Spliterators.spliteratorUnknownSize(
                iterator(), Spliterator.ORDERED | Spliterator.DISTINCT | Spliterator.NONNULL);
    }

    /** Returns a stream that reads pages as it needs them. It does not have to be closed. */
    public Stream<String> stream() {
        return StreamSupport.stream(spliterator(), false);
    }

    private static final class PagingIterator implements Iterator<String> {
        private Iterator<String> currentPage = Collections.emptyIterator();
        private Optional<EntityIds> unread;

        PagingIterator(EntityIds ids) {
            this.unread = Optional.of(ids);
        }

        @Override
        public boolean hasNext() {
            while (!currentPage.hasNext() && unread.isPresent()) {
                EntityIds ids = unread.get();
                Page page = ids.page(StoreReader.MAX_IDS_PER_PAGE);
                currentPage = page.ids().iterator();
                unread = page.next().map(ids::after);
            }
            return currentPage.hasNext();
        }

        @Override
        public String next() {
            if (!hasNext()) {
                throw new NoSuchElementException("there are no more ids");
            }
            return currentPage.next();
        }
    }
}
