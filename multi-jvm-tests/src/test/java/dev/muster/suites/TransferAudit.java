package dev.muster.suites;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.Node;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.WorkflowStatus.Phase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * Derives each transfer's plan from its id and compares it with the events of the {@link Account}s. Runs in a node's
 * JVM.
 */
final class TransferAudit {
    static final int ACCOUNTS = 100;

    private static final int ONE_IS_REFUSED_OF = 20;
    private static final int AT_ONCE = 500;
    private static final int MAX_FAULTS = 20;
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private TransferAudit() {}

    /** Odd ids run as workflows; even ids use an outbox message. */
    static boolean isWorkflow(int id) {
        return id % 2 == 1;
    }

    static Transfer.Plan plan(int id) {
        SplittableRandom random = new SplittableRandom(id);
        String to = random.nextInt(ONE_IS_REFUSED_OF) == 0 ? Account.CLOSED : "a" + random.nextInt(ACCOUNTS);
        return new Transfer.Plan(id, "a" + random.nextInt(ACCOUNTS), to, random.nextLong(1, 1000));
    }

    /** Returns the total balance and number of legs over all accounts, which start at zero. */
    static Account.Balance total(Node node) {
        return IntStream.range(0, ACCOUNTS)
                .mapToObj(number -> node.entity(Account.class, "a" + number)
                        .ask(new Account.GetBalance(), PATIENCE)
                        .toCompletableFuture())
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .reduce((some, more) -> new Account.Balance(some.cents() + more.cents(), some.legs() + more.legs()))
                .orElseThrow();
    }

    /** Describes the first transfers whose final state is wrong. The list is empty if all are correct. */
    static List<String> faults(Node node, int begun, BitSet acknowledged) {
        Map<Integer, List<String>> legs = legs(node); // Read first, because querying a workflow activates it.
        Map<Integer, Phase> phases = phases(node, begun);
        List<String> faults = new ArrayList<>();
        for (int id = 0; id < begun && faults.size() < MAX_FAULTS; id++) {
            Transfer.Plan plan = plan(id);
            boolean isRefused = plan.to().equals(Account.CLOSED);
            List<String> found =
                    legs.getOrDefault(id, List.of()).stream().sorted().toList();
            List<String> both =
                    List.of(leg(-plan.cents(), plan.from()), leg(plan.cents(), isRefused ? plan.from() : plan.to()));
            boolean hasRun = acknowledged.get(id) || !found.isEmpty();
            Phase end = isRefused ? Phase.UNDONE : Phase.DONE;
            if (hasRun && !found.equals(both)) {
                faults.add(plan + " has the legs " + found);
            } else if (isWorkflow(id) && phases.get(id) != (hasRun ? end : Phase.NEW)) {
                faults.add(plan + " is " + phases.get(id) + " with the legs " + found);
            }
        }
        return faults;
    }

    private static String leg(long cents, String account) {
        return cents + " " + account;
    }

    private static Map<Integer, List<String>> legs(Node node) {
        Map<Integer, List<String>> legs = new HashMap<>();
        List<EntityEvent<Account.Leg>> events = node.eventsOf(Account.class)
                .after(EventOffset.START)
                .take(total(node).legs())
                .runWith(Sink.seq(), node.system())
                .toCompletableFuture()
                .join();
        events.forEach(event -> legs.computeIfAbsent(event.event().transfer(), id -> new ArrayList<>())
                .add(leg(event.event().cents(), event.entityId())));
        return legs;
    }

    private static Map<Integer, Phase> phases(Node node, int begun) {
        Map<Integer, Phase> phases = new HashMap<>();
        for (int from = 0; from < begun; from += AT_ONCE) {
            Map<Integer, CompletableFuture<WorkflowStatus>> asked = new HashMap<>();
            IntStream.range(from, Math.min(begun, from + AT_ONCE))
                    .filter(TransferAudit::isWorkflow)
                    .forEach(id -> asked.put(
                            id,
                            node.entity(Transfer.class, "t" + id)
                                    .ask(Transfer.status(), PATIENCE)
                                    .toCompletableFuture()));
            asked.forEach((id, status) -> phases.put(id, status.join().phase()));
        }
        return phases;
    }
}
