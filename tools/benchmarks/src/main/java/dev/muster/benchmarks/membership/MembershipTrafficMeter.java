package dev.muster.benchmarks.membership;

import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.process.SentMessageInstrument;
import dev.muster.membership.wire.LaneCounters;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelectionMessage;
import org.jspecify.annotations.Nullable;

/**
 * Counts all messages and bytes that this process sends to other nodes, by category. Pekko creates one instance per
 * connection, so the counters are static.
 */
public final class MembershipTrafficMeter extends SentMessageInstrument {
    /** The size of the length prefix of each message. */
    private static final int LENGTH_BYTES = 4;

    private static final LongAdder MESSAGES = new LongAdder();
    private static final Map<TrafficCategory, LongAdder> BYTES = new EnumMap<>(TrafficCategory.class);

    static {
        for (TrafficCategory category : TrafficCategory.values()) {
            BYTES.put(category, new LongAdder());
        }
    }

    /** Returns the total message count and the bytes per category sent so far, including the lease datagrams. */
    static NamedValues snapshot(LaneCounters lane) {
        NamedValues params = NamedValues.empty()
                .with("messages", MESSAGES.sum() + lane.datagramsSent().sum());
        for (TrafficCategory category : TrafficCategory.values()) {
            long datagramBytes =
                    category == TrafficCategory.LEASES ? lane.bytesSent().sum() : 0;
            params = params.with(category.name(), adderOf(category).sum() + datagramBytes);
        }
        return params;
    }

    @Override
    protected void onMessageSent(@Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, int bytes) {
        MESSAGES.increment();
        adderOf(categoryOf(message)).add(bytes + LENGTH_BYTES);
    }

    /** Members address each other by actor selection, so the message may have to be unwrapped first. */
    private static TrafficCategory categoryOf(Object message) {
        return message instanceof ActorSelectionMessage selected
                ? TrafficCategory.classify(
                        selected.msg().getClass().getName(), selected.elements().mkString("/"))
                : TrafficCategory.classify(message.getClass().getName(), "");
    }

    private static LongAdder adderOf(TrafficCategory category) {
        LongAdder adder = BYTES.get(category);
        if (adder == null) {
            throw new AssertionError("No counter for " + category);
        }
        return adder;
    }
}
