package dev.muster.runtime.generator;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.AskRegistry;
import dev.muster.entities.reference.EntityGateway;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;

/**
 * The memory budget of one seed's nodes, which is tiny for some seeds. It draws from a source of its own, so a seed has
 * the same application with any budget. The system property {@code generator.tiny-budgets} overrides their share.
 */
public final class GeneratedBudget {
    private static final double TINY_SHARE = Double.parseDouble(System.getProperty("generator.tiny-budgets", "0.3"));
    private static final List<Integer> TINY_KIB = List.of(1, 1, 2, 4, 8, 16, 64);

    /** Does not depend on the heap, so that a seed behaves alike on every machine. */
    private static final int AMPLE_KIB = 64 << 10;

    private final int limitKib;
    private final Class<?> anyEntityType;
    /** Includes the nodes that have stopped. */
    private final Map<SimulatedNode, MemoryBudget> budgets = new LinkedHashMap<>();

    /** Draws the budget of a seed whose releases all have {@code anyEntityType}. */
    public GeneratedBudget(long seed, Class<?> anyEntityType) {
        SplittableRandom random = new SplittableRandom(seed).split().split();
        this.limitKib = random.nextDouble() < TINY_SHARE ? TINY_KIB.get(random.nextInt(TINY_KIB.size())) : AMPLE_KIB;
        this.anyEntityType = anyEntityType;
    }

    /** Returns whether a caller's failure is a refusal without effect, which a tiny budget may cause at any time. */
    public boolean explains(Throwable failure) {
        return isTiny()
                && failure instanceof Overloaded overloaded
                && overloaded.outcome() == RequestOutcome.NOT_APPLIED;
    }

    private boolean isTiny() {
        return limitKib < AMPLE_KIB;
    }

    public Node.Builder applyTo(Node.Builder node) {
        return node.settings(Map.of("muster.memory-budget", limitKib + " KiB"));
    }

    /** Follows the budgets of all nodes from now on. */
    public void watch(ApplicationKit app, SimulatedCluster cluster) {
        cluster.trace().addNote("test", () -> "has a memory budget of " + limitKib + " KiB");
        app.invariant("budgets", () -> liveNodes(cluster).forEach(this::budgetOf));
    }

    /** Checks that no running node holds a charge, and that an ample budget has refused nothing. */
    public void requireReleased(SimulatedCluster cluster) {
        // A real node sweeps all the time. A simulated one does so only for asks that were sent, and not for those of a
        // handler whose effects were discarded.
        liveNodes(cluster).forEach(node -> asksOf(node).sweep());
        cluster.scheduler().advance(Duration.ZERO);
        for (SimulatedNode node : liveNodes(cluster)) {
            MemoryBudget budget = budgetOf(node);
            if (budget.usedBytes() != 0
                    || Arrays.stream(MemoryUse.values()).anyMatch(use -> budget.usedBytes(use) != 0)) {
                throw new AssertionError("The memory budget must return to 0: " + node.id() + " holds "
                        + budget.usedBytes() + " bytes of " + limitKib + " KiB, in "
                        + Arrays.stream(MemoryUse.values())
                                .filter(use -> budget.usedBytes(use) > 0)
                                .toList());
            }
        }
        if (!isTiny() && hasRefused()) {
            throw new AssertionError("An ample memory budget must refuse nothing");
        }
    }

    public List<BudgetPath> reachedPaths() {
        List<BudgetPath> paths = new ArrayList<>();
        if (isTiny()) {
            paths.add(BudgetPath.TINY_BUDGET);
        }
        if (hasRefused()) {
            paths.add(BudgetPath.REFUSED_FOR_LACK_OF_MEMORY);
        }
        return paths;
    }

    private boolean hasRefused() {
        return budgets.values().stream()
                .anyMatch(budget -> Arrays.stream(MemoryUse.values()).anyMatch(use -> budget.refusals(use) > 0));
    }

    private static List<SimulatedNode> liveNodes(SimulatedCluster cluster) {
        List<SimulatedNode> nodes = new ArrayList<>(cluster.runningNodes());
        nodes.add(cluster.testNode());
        return nodes;
    }

    private MemoryBudget budgetOf(SimulatedNode node) {
        return budgets.computeIfAbsent(node, any -> asksOf(node).budget());
    }

    private AskRegistry asksOf(SimulatedNode node) {
        EntityGateway gateway = Objects.requireNonNull(node.gateway(node.typeNameOf(anyEntityType)));
        return gateway.asks();
    }
}
