package dev.muster.benchmarks.crdt;

import dev.muster.crdt.CounterHandle;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.Element;
import dev.muster.crdt.SetHandle;
import dev.muster.membership.Membership;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorSystem;

/** Muster's replicated data. Writes are done when the call returns. */
final class MusterReplica implements Replica {
    private final Crdts crdts;
    private int seenCounters;

    private MusterReplica(Crdts crdts) {
        this.crdts = crdts;
    }

    static Crdts start(ActorSystem<?> system) {
        return Crdts.start(system, Membership.start(system), CrdtSettings.lan());
    }

    static Replica of(ActorSystem<?> system) {
        return new MusterReplica(start(system));
    }

    @Override
    public Runnable incrementing(String counter) {
        CounterHandle handle = crdts.counters().get(counter);
        return handle::increment;
    }

    @Override
    public Consumer<String> adding(String set) {
        return set(set)::add;
    }

    @Override
    public void settle() {}

    @Override
    public void fill(String set, List<String> elements) {
        elements.forEach(adding(set));
    }

    @Override
    public Predicate<String> elements(String set) {
        return set(set)::contains;
    }

    @Override
    public int size(String set) {
        return set(set).size();
    }

    @Override
    public long value(String counter) {
        return crdts.counters().get(counter).value();
    }

    /** Looks at each counter until it is there, and not again. */
    @Override
    public boolean hasCounters(int count) {
        while (seenCounters < count && value(Texts.counter(seenCounters)) != 0) {
            seenCounters++;
        }
        return seenCounters >= count;
    }

    /** An array of bytes with its header, in steps of eight. */
    @Override
    public int elementBytes() {
        return (16 + Texts.ELEMENT_BYTES + 7) / 8 * 8;
    }

    private SetHandle<String> set(String name) {
        return crdts.sets().get(name, Element.strings());
    }
}
