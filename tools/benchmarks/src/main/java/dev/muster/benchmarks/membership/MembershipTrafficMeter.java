package dev.muster.benchmarks.membership;

import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.process.SentMessageInstrument;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ActorSelectionMessage;

/** Counts every message that this process sends to another node, whatever it is for. Pekko makes one for each connection. */
public final class MembershipTrafficMeter extends SentMessageInstrument {
    /** Before each message stands how long it is. */
    private static final int LENGTH_BYTES = 4;

    private static final LongAdder MESSAGES = new LongAdder();
    private static final Map<TrafficCategory, LongAdder> BYTES = new EnumMap<>(TrafficCategory.class);

    static {
        for (TrafficCategory category : TrafficCategory.values()) {
            BYTES.put(category, new LongAdder());
        }
    }

    /** What was sent so far. */
    static NamedValues snapshot() {
        NamedValues params = NamedValues.empty().with("messages", MESSAGES.sum());
        for (TrafficCategory category : TrafficCategory.values()) {
            params = params.with(category.name(), adderOf(category).sum());
        }
        return params;
    }

    @Override
    protected void onMessageSent(Object message, int bytes) {
        MESSAGES.increment();
        adderOf(categoryOf(message)).add(bytes + LENGTH_BYTES);
    }

    /** Members send to paths, not to actors that they know. */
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
