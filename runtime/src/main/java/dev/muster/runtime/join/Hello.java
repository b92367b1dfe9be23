package dev.muster.runtime.join;

import java.util.List;
import org.apache.pekko.actor.DeadLetterSuppression;

/**
 * What two nodes say to each other before one joins the other. Not sent by Java serialization: see {@link HelloSerializer}. A question may
 * reach a node that is still starting, and an answer come too late; either is asked again, so their loss is not worth a line in the log.
 */
public sealed interface Hello extends DeadLetterSuppression {
    /** The only version so far. */
    int VERSION = 1;

    /**
     * Asks a node who it is.
     *
     * @param marker what the asking node has left in its journal; empty if that is none that could be copied
     */
    record Request(int version, String marker) implements Hello {}

    /**
     * Says who a node is.
     *
     * @param clusterName the cluster it belongs to
     * @param protocolSummary its protocol table
     * @param shards its number of shards
     * @param journalIdentity where it writes events
     * @param version the version of this exchange that it speaks
     * @param markerStatus whether the mark of the question is in its journal
     * @param settings those that all members have alike
     */
    record Response(
            String clusterName,
            ProtocolSummary protocolSummary,
            int shards,
            JournalIdentity journalIdentity,
            int version,
            MarkerStatus markerStatus,
            DowningSettingValues settings)
            implements Hello {
        /** The same to somebody whose mark was looked for. */
        Response withMarkerStatus(MarkerStatus status) {
            return new Response(clusterName, protocolSummary, shards, journalIdentity, version, status, settings);
        }
    }

    /** Whether a node finds the mark of another in its own journal. */
    enum MarkerStatus {
        /** It has not looked: there was no mark, it has no file, or it is of an earlier release. */
        NONE,
        /** Both have the same journal. */
        FOUND,
        /** One journal is a copy of the other, or another one altogether. */
        MISSING,
        /** Its journal could not be read just now: ask again. */
        UNCLEAR
    }

    /** An answer that could not be read: its sender speaks another version of this exchange. */
    record Unreadable(String reason) implements Hello {}

    /**
     * A protocol table, as far as it fits into an answer.
     *
     * @param hash the hash of the whole table
     * @param lines its first lines, sorted; see {@link ProtocolExcerpt}
     * @param isComplete whether these are all lines
     * @param supportsMixedReleases whether the node serves beside others with another protocol, which those of the first releases do not
     */
    record ProtocolSummary(String hash, List<String> lines, boolean isComplete, boolean supportsMixedReleases) {
        public ProtocolSummary {
            lines = List.copyOf(lines);
        }
    }

    /**
     * The journal of a node.
     *
     * @param id the identity of its file; empty if no entity of the node writes events
     * @param location where it is, for people; empty if the id is
     */
    record JournalIdentity(String id, String location) {
        /** No entity writes events. */
        public static final JournalIdentity NONE = new JournalIdentity("", "");
    }
}
