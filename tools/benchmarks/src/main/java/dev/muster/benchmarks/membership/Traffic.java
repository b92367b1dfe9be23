package dev.muster.benchmarks.membership;

import dev.muster.benchmarks.process.SentMessages;
import dev.muster.benchmarks.process.Words;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ActorSelectionMessage;

/** Counts every message that this process sends to another node, whatever it is for. Pekko makes one for each connection. */
public final class Traffic extends SentMessages {
    /** Before each message stands how long it is. */
    private static final int LENGTH_BYTES = 4;

    private static final LongAdder MESSAGES = new LongAdder();
    private static final Map<Part, LongAdder> BYTES = new EnumMap<>(Part.class);

    static {
        for (Part part : Part.values()) {
            BYTES.put(part, new LongAdder());
        }
    }

    /** What was sent so far. */
    static Words counted() {
        Words words = Words.none().with("messages", MESSAGES.sum());
        for (Part part : Part.values()) {
            words = words.with(part.name(), adderOf(part).sum());
        }
        return words;
    }

    @Override
    protected void sent(Object message, int bytes) {
        MESSAGES.increment();
        adderOf(partOf(message)).add(bytes + LENGTH_BYTES);
    }

    /** Members send to paths, not to actors that they know. */
    private static Part partOf(Object message) {
        return message instanceof ActorSelectionMessage selected
                ? Part.of(
                        selected.msg().getClass().getName(), selected.elements().mkString("/"))
                : Part.of(message.getClass().getName(), "");
    }

    private static LongAdder adderOf(Part part) {
        LongAdder adder = BYTES.get(part);
        if (adder == null) {
            throw new AssertionError("no count of " + part);
        }
        return adder;
    }
}
