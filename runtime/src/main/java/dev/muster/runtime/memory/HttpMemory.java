package dev.muster.runtime.memory;

import com.typesafe.config.ConfigFactory;
import dev.muster.entities.foundation.memory.MemoryBudget;
import java.util.Map;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/**
 * The accounts that all HTTP servers of one node share. Thread safe.
 *
 * @param operatorBodies has a budget of its own, so that an overload cannot lock operators out
 */
public record HttpMemory(
        RequestBodies bodies, RequestBodies operatorBodies, ExpectedResponses expected, UnsentResponses unsent)
        implements Extension {
    /**
     * This much of each request and response is not charged. The limits on connections and requests bound the sum, so
     * large transfers cannot lock out ordinary calls, and those take no lock.
     */
    static final int FREE_BYTES = 4 << 10;

    private static final long OPERATOR_BUDGET_BYTES = 32 << 20;

    private static final AbstractExtensionId<HttpMemory> ID = new AbstractExtensionId<>() {
        @Override
        public HttpMemory createExtension(ExtendedActorSystem system) {
            return chargingTo(MemoryBudget.of(system));
        }
    };

    public static HttpMemory of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Creates accounts with a budget of the default size, for a server that runs without a node. */
    public static HttpMemory standalone() {
        return chargingTo(MemoryBudget.fromConfig(ConfigFactory.parseMap(Map.of("muster.memory-budget", "auto"))));
    }

    public static HttpMemory chargingTo(MemoryBudget budget) {
        return new HttpMemory(
                new RequestBodies(budget),
                new RequestBodies(new MemoryBudget(OPERATOR_BUDGET_BYTES)),
                new ExpectedResponses(budget),
                new UnsentResponses(budget, System::nanoTime));
    }
}
