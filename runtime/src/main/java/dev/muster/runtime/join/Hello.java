package dev.muster.runtime.join;

import java.util.List;
import org.apache.pekko.actor.DeadLetterSuppression;

/**
 * The messages of the handshake in which a node checks its compatibility with another before joining it.
 * {@link HelloSerializer} defines their wire format.
 *
 * <p>A request may reach a node that is still starting, and a response may arrive after the timeout. The request is
 * retried in both cases, so these messages are not logged as dead letters.
 */
public sealed interface Hello extends DeadLetterSuppression {
    /**
     * The first version with extensions, through which the frames grow from now on. A lower version marks an <i>old</i>
     * node, which runs bd94942b2 or an earlier release.
     */
    int VERSION = 6;

    /** Precedes the protocol hash of a node that hosts no entities. */
    String CALL_ONLY_PREFIX = "calls-";

    /**
     * Requests a node's identity and settings.
     *
     * @param marker the marker that the sender has written to its journal; empty unless the journal is a file, which
     *     could have been copied
     */
    record Request(int version, String marker) implements Hello {
        boolean isOfOldNode() {
            return version < VERSION;
        }
    }

    /**
     * Describes the responding node.
     *
     * @param clusterName the name of its cluster
     * @param protocolSummary its protocol table
     * @param shards its number of shards
     * @param journalIdentity the journal to which it writes
     * @param version its version of this handshake
     * @param markerStatus whether it found the request's marker in its own journal
     * @param settings its values of the downing settings that must be identical on all members
     * @param clockMillis its wall clock when it responded
     * @param hasJoined whether it has finished joining its cluster
     */
    record Response(
            String clusterName,
            ProtocolSummary protocolSummary,
            int shards,
            JournalIdentity journalIdentity,
            int version,
            MarkerStatus markerStatus,
            DowningSettingValues settings,
            long clockMillis,
            boolean hasJoined)
            implements Hello {
        /** Creates a response that has not been sent yet. */
        public Response(
                String clusterName,
                ProtocolSummary protocolSummary,
                int shards,
                JournalIdentity journalIdentity,
                int version,
                MarkerStatus markerStatus,
                DowningSettingValues settings) {
            this(clusterName, protocolSummary, shards, journalIdentity, version, markerStatus, settings, 0, false);
        }

        boolean isOfOldNode() {
            return version < VERSION;
        }

        Response withState(long nowMillis, boolean hasJoinedNow) {
            return new Response(
                    clusterName,
                    protocolSummary,
                    shards,
                    journalIdentity,
                    version,
                    markerStatus,
                    settings,
                    nowMillis,
                    hasJoinedNow);
        }

        /** Returns a copy with the result of looking up a request's marker. */
        Response withMarkerStatus(MarkerStatus status) {
            return new Response(
                    clusterName,
                    protocolSummary,
                    shards,
                    journalIdentity,
                    version,
                    status,
                    settings,
                    clockMillis,
                    hasJoined);
        }
    }

    /** Whether a node found the requester's marker in its own journal. */
    enum MarkerStatus {
        /**
         * No lookup was made, because the request had no marker, or the node has no journal file.
         */
        NONE,
        /** The marker was found, so both nodes use the same journal. */
        FOUND,
        /** The marker was not found, so the journals are unrelated or one is a copy of the other. */
        MISSING,
        /** The journal could not be read at the moment, so the request must be retried. */
        UNCLEAR
    }

    /**
     * Stands in for a response that could not be decoded, for example because it has a required extension of a later
     * release.
     */
    record Unreadable(String reason) implements Hello {}

    /**
     * As much of a protocol table as fits into a response.
     *
     * @param hash the hash of the complete table
     * @param lines the first lines of the table, sorted; see {@link ProtocolExcerpt}
     * @param isComplete whether {@code lines} covers the complete table
     */
    record ProtocolSummary(String hash, List<String> lines, boolean isComplete) {
        public ProtocolSummary {
            lines = List.copyOf(lines);
        }

        boolean isOfCallOnlyNode() {
            return hash.startsWith(CALL_ONLY_PREFIX);
        }
    }

    /**
     * Identifies a node's journal.
     *
     * @param id the journal's identity; empty if the node stores nothing
     * @param location the journal's directory or keyspace, for error messages; empty if {@code id} is empty
     */
    record JournalIdentity(String id, String location) {
        /** The value for a node that stores nothing. */
        public static final JournalIdentity NONE = new JournalIdentity("", "");
    }
}
