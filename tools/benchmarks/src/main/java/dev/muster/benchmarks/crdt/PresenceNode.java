package dev.muster.benchmarks.crdt;

import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.process.Commands;
import dev.muster.benchmarks.process.Words;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.Presence;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A node of Muster with people on it, in a JVM of its own. */
public final class PresenceNode {
    private static final String ROOM = "room";
    private static final String HALL = "hall";
    private static final int LISTS = 20;

    private final Crdts crdts;

    /** Who is in the room, by what the subscription told. */
    private final Set<String> present = ConcurrentHashMap.newKeySet();

    private PresenceNode(Crdts crdts) {
        this.crdts = crdts;
        crdts.presence(ROOM)
                .subscribe(diff -> diff.joined()
                        .forEach(change -> present.add(change.entry().key())));
    }

    /** Entry point of the child. */
    public static void main(String[] arguments) {
        Commands.serve(() -> {
            Member member = new Member(ConfigFactory.empty());
            PresenceNode node = new PresenceNode(MusterReplica.start(member.system()));
            return member.commands()
                    .on("enter", order -> node.enter(order.number("count"), order.number("rate")))
                    .on("meet", order -> node.meet(order.number("count"), order.number("limit")))
                    .on("crowd", order -> node.crowd(order.number("count")))
                    .on("list", order -> node.list(order.number("count"), order.number("limit")));
        });
    }

    private Words enter(int count, int rate) throws InterruptedException {
        return Times.doing(count, rate, number -> crdts.presence(ROOM).join(person(number), Map.of()));
    }

    private Words meet(int count, int seconds) {
        return Times.seeing(count, Duration.ofSeconds(seconds), () -> number -> present.contains(person(number)));
    }

    private Words crowd(int count) {
        for (int number = 0; number < count; number++) {
            crdts.presence(HALL).join(person(number), Map.of("status", "online"));
        }
        return Words.none();
    }

    /** How long it takes to list the hall, once so many are there. */
    private Words list(int count, int seconds) {
        Presence hall = crdts.presence(HALL);
        if (!Member.await(Duration.ofSeconds(seconds), () -> hall.list().size() == count)) {
            throw new IllegalStateException("not all were present in time");
        }
        double[] millis = new double[LISTS];
        for (int time = 0; time < LISTS; time++) {
            long beginNanos = System.nanoTime();
            hall.list();
            millis[time] = (System.nanoTime() - beginNanos) / 1e6;
        }
        return Words.none().with("millis", Percentile.of(millis, 0.5));
    }

    private static String person(int number) {
        return "user-" + number;
    }
}
