package dev.muster.membership.record;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.FrameReader;

/** Reads and writes the extensions of a {@link ClusterRecord}. */
public final class RecordFlags {
    /** The record has a {@link RecordChallenge}. The content is the uid of the challenger. */
    private static final int CHALLENGE = 1;

    /**
     * The record is that of a release up to bd94942b2. The content is whether its voters answer challenges. A store
     * keeps such a record in the form of that release, until a cluster of this release replaces it.
     */
    private static final int EARLIER_RELEASE = 2;

    public static final int LAST_TAG = EARLIER_RELEASE;

    private RecordFlags() {}

    /** Returns whether there are voters, and they answer challenges if they are alive. */
    public static boolean isAnswering(ClusterRecord record) {
        FrameReader earlierRelease = record.extensions().find(EARLIER_RELEASE);
        return !record.voters().isEmpty() && (earlierRelease == null || earlierRelease.readVarint() == 1);
    }

    public static boolean isOfEarlierRelease(ClusterRecord record) {
        return record.extensions().find(EARLIER_RELEASE) != null;
    }

    /** Returns the same revision as the record of an earlier release. */
    public static ClusterRecord ofEarlierRelease(ClusterRecord record, boolean isAnswering) {
        return with(record, Extension.required(EARLIER_RELEASE, out -> out.writeVarint(isAnswering ? 1 : 0)));
    }

    public static boolean isChallenged(ClusterRecord record) {
        return record.extensions().find(CHALLENGE) != null;
    }

    /** Returns the uid of the challenger, or {@link NodeId#ANY_RUN} if there is no challenge. */
    public static long challenger(ClusterRecord record) {
        FrameReader challenge = record.extensions().find(CHALLENGE);
        return challenge == null ? NodeId.ANY_RUN : challenge.readFixed64();
    }

    /** Returns the next revision, with a challenge added. */
    public static ClusterRecord challenge(ClusterRecord record, NodeId challenger) {
        return withChallenge(record.next(record.clusterId(), record.voters(), record.out()), challenger.uid());
    }

    /** Returns the same revision with a challenge. */
    public static ClusterRecord withChallenge(ClusterRecord record, long challenger) {
        return with(record, Extension.required(CHALLENGE, out -> out.writeFixed64(challenger)));
    }

    /** Returns the same revision without a challenge. */
    public static ClusterRecord withoutChallenge(ClusterRecord record) {
        return record.withExtensions(record.extensions().without(CHALLENGE));
    }

    /** Returns the same revision as a node writes it for its own cluster: of this release, and without a challenge. */
    public static ClusterRecord clear(ClusterRecord record) {
        return record.withExtensions(record.extensions().without(CHALLENGE).without(EARLIER_RELEASE));
    }

    private static ClusterRecord with(ClusterRecord record, Extension flag) {
        return record.withExtensions(record.extensions().with(flag));
    }
}
