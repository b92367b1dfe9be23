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
final class MusterReplica implements BenchReplica {
    private final Crdts crdts;
    private int seenCounters;

    private MusterReplica(Crdts crdts) {
        this.crdts = crdts;
    }

    static Crdts startCrdts(ActorSystem<?> system) {
        return Crdts.start(system, Membership.start(system), CrdtSettings.lan());
    }

    static BenchReplica of(ActorSystem<?> system) {
        return new MusterReplica(startCrdts(system));
    }

    @Override
    public Runnable counterIncrementer(String counter) {
        CounterHandle handle = crdts.counters().get(counter);
        return handle::increment;
    }

    @Override
    public Consumer<String> setAdder(String set) {
        return setHandle(set)::add;
    }

    @Override
    public void awaitLocalWrites() {}

    @Override
    public void addAll(String set, List<String> elements) {
        elements.forEach(setAdder(set));
    }

    @Override
    public Predicate<String> membershipTest(String set) {
        return setHandle(set)::contains;
    }

    @Override
    public int setSize(String set) {
        return setHandle(set).size();
    }

    @Override
    public long counterValue(String counter) {
        return crdts.counters().get(counter).value();
    }

    /** Looks at each counter until it is there, and not again. */
    @Override
    public boolean hasCounters(int count) {
        while (seenCounters < count && counterValue(CrdtTestData.counterName(seenCounters)) != 0) {
            seenCounters++;
        }
        return seenCounters >= count;
    }

    /** An array of bytes with its header, in steps of eight. */
    @Override
    public int heapBytesPerElement() {
        return (16 + CrdtTestData.ELEMENT_BYTES + 7) / 8 * 8;
    }

    private SetHandle<String> setHandle(String name) {
        return crdts.sets().get(name, Element.strings());
    }
}
