package dev.muster.sharding.cluster.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.foundation.codec.Envelope;

/** Acknowledges that the receiver has consumed a stream up to a position, which allows the sender to send more. */
public record StreamCredit(NodeId from, long toUid, int stream, long session, StreamPosition acknowledged)
        implements Envelope {}
