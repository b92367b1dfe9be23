package dev.muster.persistence.plugin;

import dev.muster.membership.NodeId;
import dev.muster.membership.legacy.RecordMarks;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordFlags;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.Base64;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Converts a {@link ClusterRecord} to and from the columns of the table {@code cluster_record}, in every store. The column
 * {@code removed} holds the extensions in Base64, followed by the former members:
 *
 * <pre>{@code
 * extensions=AQA:1#0,10.0.0.7:7355#1f
 * }</pre>
 *
 * <p>The suffix {@code :1#0} lets releases up to bd94942b2 parse the column. A node of such a release that was frozen
 * while its cluster was replaced must read the record to stop. It would take a parse error for an outage of the store,
 * and go on serving. A record without the extensions is one of those releases, and has their {@link RecordMarks}.
 */
public final class ClusterRecordColumns {
    private static final int VERSION = 1;
    private static final String PREFIX = "extensions=";
    private static final String SUFFIX = ":1#0";

    private ClusterRecordColumns() {}

    public static String voters(ClusterRecord record) {
        return NodeListFormat.format(record.voters());
    }

    public static String removed(ClusterRecord record) {
        if (RecordFlags.isOfEarlierRelease(record)) {
            RecordMarks marks =
                    new RecordMarks(record.out(), RecordFlags.isAnswering(record), RecordFlags.challenger(record));
            return NodeListFormat.format(marks.toEntries(record.voters()));
        }
        FrameWriter block = new FrameWriter(VERSION);
        record.extensions().write(block);
        return PREFIX
                + Base64.getUrlEncoder().withoutPadding().encodeToString(block.finish())
                + SUFFIX
                + (record.out().isEmpty() ? "" : "," + NodeListFormat.format(record.out()));
    }

    /**
     * Parses a row.
     *
     * @throws IllegalArgumentException if it is malformed, or requires an extension that this release does not know
     */
    public static ClusterRecord parse(long revision, long clusterId, String votersColumn, String removedColumn) {
        SortedSet<NodeId> voters = new TreeSet<>(NodeListFormat.parse(votersColumn));
        List<NodeId> entries = NodeListFormat.parse(removedColumn);
        boolean hasExtensions = removedColumn.startsWith(PREFIX);
        RecordMarks marks = RecordMarks.parse(voters, entries.subList(hasExtensions ? 1 : 0, entries.size()));
        ClusterRecord record = new ClusterRecord(revision, clusterId, voters, marks.formerMembers());
        // An earlier release carries the extensions along, even if it records a cluster of its own.
        record = hasExtensions && !marks.isAnswering()
                ? record.withExtensions(parseExtensions(entries.get(0).host().substring(PREFIX.length())))
                : RecordFlags.ofEarlierRelease(record, marks.isAnswering());
        return marks.challenger() == NodeId.ANY_RUN ? record : RecordFlags.withChallenge(record, marks.challenger());
    }

    private static Extensions parseExtensions(String base64) {
        try {
            FrameReader block = new FrameReader(Base64.getUrlDecoder().decode(base64), VERSION);
            Extensions extensions = Extensions.read(block, RecordFlags.LAST_TAG);
            block.expectEnd();
            return extensions;
        } catch (MalformedFrameException unreadable) {
            throw new IllegalArgumentException(
                    "cannot read the cluster record: " + unreadable.getMessage(), unreadable);
        }
    }
}
