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

/** Adapts Muster's replicated data to the benchmark. A write is applied locally by the time the call returns. */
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

    /** Resumes at the first counter that was still missing, so counters already found are not read again. */
    @Override
    public boolean hasCounters(int count) {
        while (seenCounters < count && counterValue(CrdtTestData.counterName(seenCounters)) != 0) {
            seenCounters++;
        }
        return seenCounters >= count;
    }

    /** Returns the size of a byte array including its header, rounded up to a multiple of 8. */
    @Override
    public int heapBytesPerElement() {
        return (16 + CrdtTestData.ELEMENT_BYTES + 7) / 8 * 8;
    }

    private SetHandle<String> setHandle(String name) {
        return crdts.sets().get(name, Element.strings());
    }
}
