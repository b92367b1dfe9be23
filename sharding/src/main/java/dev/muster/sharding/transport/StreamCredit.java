package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.codec.Envelope;

/** The receiver of a stream has taken everything up to a position. */
public record StreamCredit(NodeId from, long toUid, int stream, long session, StreamPosition acknowledged)
        implements Envelope {}
