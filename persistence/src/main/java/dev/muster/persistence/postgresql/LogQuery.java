package dev.muster.persistence.postgresql;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.plugin.SliceStripe;
import dev.muster.persistence.postgresql.connection.Database;
import dev.muster.persistence.postgresql.connection.Operation;
import dev.muster.persistence.postgresql.connection.Request;
import dev.muster.persistence.postgresql.connection.Session;
import dev.muster.persistence.postgresql.connection.SqlErrors;
import dev.muster.persistence.reading.ConsumerLog.Selection;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Reads one page of the event log for one or more readers that are at the same offset.
 *
 * @param selections at least one, all of the same entity type
 */
record LogQuery(Database database, List<Selection> selections, EventOffset after) {
    private static final int MAX_PAGE_EVENTS = 500;

    /** A page ends once its payloads reach this size. Each of a consumer's 16 shares holds pages of its own. */
    private static final long MAX_PAGE_BYTES = 512 << 10;

    private static final String READ = "SELECT * FROM muster.read_log_entries(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";
    private static final String READ_VERSION_1 =
            "SELECT *, NULL::bigint AS erased_to FROM muster.read_log(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";

    private static final Operation<LogQuery, LogPage> READ_PAGE = new Operation<>() {
        @Override
        public void execute(Session session, List<Request<LogQuery, LogPage>> batch) throws SQLException {
            batch.get(0).argument().decide(session, batch.get(0));
        }

        @Override
        public int maxBatchSize() {
            return 1;
        }
    };

    static boolean selects(Selection selection, int slice) {
        return slice >= selection.slices().first()
                && slice <= selection.slices().last()
                && slice % selection.stripe().count() == selection.stripe().index();
    }

    /** Completes on a connection's thread, with a page that may also have entries that no reader has selected. */
    CompletableFuture<LogPage> submit() {
        return database.reads().submit(READ_PAGE, this);
    }

    /** Fails only the request if the reader is at fault, because that is no failure of the connection. */
    private void decide(Session session, Request<LogQuery, LogPage> request) throws SQLException {
        if (includesErasures() && !session.isSchemaUpgraded()) {
            request.fail(new IllegalStateException(database.settings().describe()
                    + " cannot record erasures for consumers until its schema is upgraded. Run: "
                    + "muster ctl schema --apply --database JDBC-URL --schema "
                    + database.settings().schema()));
            return;
        }
        try {
            request.succeed(query(session, LogOffset.parse(after, session.storeRow())));
        } catch (IllegalArgumentException invalid) {
            request.fail(invalid);
        } catch (SQLException failed) {
            if (!SqlErrors.UNKNOWN_OFFSET.equals(failed.getSQLState())) {
                throw failed;
            }
            request.fail(LogOffset.aheadOfStore(after));
        }
    }

    private LogPage query(Session session, LogOffset start) throws SQLException {
        BitSet slices = selectedSlices();
        SliceStripe stripe = commonStripe();
        List<Object> arguments = new ArrayList<>(List.of(
                RowFormat.encodeId(selections.get(0).entityType()),
                start.position(),
                start.mark(),
                start.key(),
                start.sequenceNr(),
                slices.nextSetBit(0),
                slices.length() - 1,
                stripe.count(),
                stripe.index(),
                MAX_PAGE_EVENTS,
                MAX_PAGE_BYTES));
        boolean isUpgraded = session.isSchemaUpgraded();
        if (isUpgraded) {
            arguments.add(Arrays.copyOf(slices.toByteArray(), Slices.COUNT / Byte.SIZE));
            arguments.add(includesErasures());
        }

        List<LogPage.Entry> entries = new ArrayList<>();
        List<LogOffset> places = session.list(isUpgraded ? READ : READ_VERSION_1, arguments, row -> {
            byte[] id = row.getBytes("id");
            if (id == null) {
                return LogOffset.afterRow(row.getLong("log_position"), row.getLong("mark"));
            }
            LogOffset place = new LogOffset(
                    row.getLong("log_position"), row.getLong("key"), row.getLong("nr"), row.getLong("mark"));
            EntityEvent<byte[]> stored = new EntityEvent<>(
                    new String(id, StandardCharsets.UTF_8),
                    place.sequenceNr(),
                    Instant.ofEpochMilli(row.getLong("stored_millis")),
                    place.toEventOffset(session.storeRow()),
                    row.getBytes("body"));
            entries.add(new LogPage.Entry(stored, row.getObject("erased_to", Long.class)));
            return place;
        });
        LogOffset end =
                places.isEmpty() ? LogOffset.afterRow(start.position(), start.mark()) : places.get(places.size() - 1);
        return new LogPage(entries, end, end.toEventOffset(session.storeRow()));
    }

    private boolean includesErasures() {
        return selections.stream().anyMatch(Selection::includesErasures);
    }

    private BitSet selectedSlices() {
        BitSet slices = new BitSet(Slices.COUNT);
        for (Selection selection : selections) {
            for (int slice = 0; slice < Slices.COUNT; slice++) {
                if (selects(selection, slice)) {
                    slices.set(slice);
                }
            }
        }
        return slices;
    }

    /** Schema version 1 filters only by one range and one stripe, which must cover all selections. */
    private SliceStripe commonStripe() {
        SliceStripe first = selections.get(0).stripe();
        return selections.stream().allMatch(other -> other.stripe().equals(first)) ? first : SliceStripe.ALL;
    }
}
