package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import dev.muster.testkit.NodeSetup;

/** A remembered durable-state entity that counts visits. */
final class Visits extends DurableEntity<Visits, Visits.Seen> {
    record Visit(String visitor) implements Request<Visits, Integer> {}

    record Seen(int times, String last) {}

    Visits() {
        super(new Seen(0, ""));
        on(
                Visit.class,
                visit -> save(new Seen(state().times() + 1, visit.visitor())).thenReply(Seen::times));
    }

    @Override
    protected void onActivate() {
        ActivationTracker.began(id());
    }

    @Override
    protected void onPassivate() {
        ActivationTracker.ended(id());
    }

    /** Hosts {@code Visits} as a remembered entity type, in addition to the test's entities. */
    static final class Remembered implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new ActivationTracker().prepare(name, node);
            node.entity(Visits.class, Visits::new, EntitySettings.defaults().withRemember(Remember.ENTITIES));
        }
    }
}
