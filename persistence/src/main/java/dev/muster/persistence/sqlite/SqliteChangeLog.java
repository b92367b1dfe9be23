package dev.muster.persistence.sqlite;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.store.CommitNotices;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.FollowedStateTypes;
import dev.muster.persistence.view.SteppingFeed;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.dispatch.Dispatchers;

/**
 * The changes in the SQLite file. Those of journals come from the {@link ChangeTable} too, because the event log lacks
 * the erasures of earlier releases. An offset is an ordinal and the id of the type's registration, as in
 * {@code 4711@90210}.
 */
final class SqliteChangeLog implements ChangeLog {
    private static final Pattern OFFSET = Pattern.compile("([0-9]{1,18})@([1-9][0-9]{0,17})");

    private final OpenJournalFile file;
    private final Executor dispatcher;
    private final WalSync walSync;
    private final LogEndPoller poller;
    private final FollowedStateTypes followedStates;

    private record Offset(long ordinal, long registration) {
        String text() {
            return ordinal + "@" + registration;
        }
    }

    SqliteChangeLog(ExtendedActorSystem system, OpenJournalFile file) {
        CommitNotices notices = CommitNotices.of(system);
        NodeThreads threads = NodeThreads.of(system);
        this.file = file;
        this.dispatcher = system.dispatcher();
        this.walSync = WalSync.of(
                SqliteSettings.from(system.settings().config()),
                system.dispatchers().lookup(Dispatchers.DefaultBlockingDispatcherId()));
        this.poller = LogEndPoller.start(
                () -> file.read(ChangeTable::highestOrdinal),
                notices,
                System::nanoTime,
                (delay, task) -> threads.delayed(delay).execute(task));
        this.followedStates = new FollowedStateTypes(
                () -> file.read(db -> ChangeTable.listTypes(db, IdSource.STATES)), type -> notices.onCommitted());
    }

    FollowedStateTypes followedStates() {
        return followedStates;
    }

    @Override
    public CompletableFuture<String> begin(String entityType, IdSource source) {
        return file.write(db -> {
                    long registration = ChangeTable.register(db, entityType, source);
                    return new Offset(ChangeTable.highestOrdinal(db), registration);
                })
                .thenCompose(offset -> {
                    followedStates.onTypesChanged();
                    return walSync.whenSynced(offset.ordinal(), offset.text());
                });
    }

    @Override
    public Feed follow(String entityType, IdSource source, String offset) {
        Matcher text = OFFSET.matcher(offset);
        return new TableFeed(
                entityType,
                source,
                text.matches()
                        ? new Offset(Long.parseLong(text.group(1)), Long.parseLong(text.group(2)))
                        : new Offset(0, -1));
    }

    /** A followed type needs no pruning, because it has only one row for each entity. */
    @Override
    public CompletableFuture<?> prune(Set<String> followedTypes) {
        return file.read(ChangeTable::exists)
                .thenCompose(exists -> !exists
                        ? completedFuture(false)
                        : file.write(db -> {
                                    ChangeTable.retainTypes(db, followedTypes);
                                    return ChangeTable.deleteBatch(db);
                                })
                                .thenCompose(this::deleteRemainingBatches));
    }

    private CompletableFuture<Boolean> deleteRemainingBatches(boolean mayHaveMore) {
        return mayHaveMore
                ? file.write(ChangeTable::deleteBatch).thenCompose(this::deleteRemainingBatches)
                : completedFuture(false);
    }

    private final class TableFeed extends SteppingFeed {
        private final String entityType;
        private final IdSource source;
        private volatile Offset offset;
        private volatile boolean isAtEnd;

        TableFeed(String entityType, IdSource source, Offset start) {
            super(dispatcher);
            this.entityType = entityType;
            this.source = source;
            this.offset = start;
        }

        @Override
        protected CompletableFuture<Optional<Batch>> step() {
            if (isAtEnd) {
                return poller.whenBeyond(offset.ordinal()).thenApply(shouldRead -> {
                    isAtEnd = !shouldRead;
                    return Optional.empty();
                });
            }
            return file.read(this::readPage).thenCompose(found -> {
                ChangeTable.Page page = found.orElseThrow(() -> new InvalidOffsetException("The changes of ["
                        + entityType + "] after this offset are not recorded in the journal file. The file was "
                        + "replaced or restored, or the type had no view for a while."));
                offset = new Offset(page.readTo(), offset.registration());
                isAtEnd = page.isAtEnd();
                if (page.changes().isEmpty()) {
                    return completedFuture(Optional.empty());
                }
                poller.pollClosely();
                return walSync.whenSynced(page.readTo(), Optional.of(new Batch(page.changes(), offset.text())));
            });
        }

        /** Returns empty if the offset is invalid. */
        private Optional<ChangeTable.Page> readPage(JournalConnection db) throws SQLException {
            Offset after = offset;
            // Read the bound first, so that the end of the registration is either seen now or wakes this feed later.
            long highest = ChangeTable.exists(db) ? ChangeTable.highestOrdinal(db) : -1;
            return after.ordinal() > highest
                            || ChangeTable.findRegistration(db, entityType, source) != after.registration()
                    ? Optional.empty()
                    : Optional.of(ChangeTable.readPage(db, after.registration(), after.ordinal(), highest));
        }
    }
}
