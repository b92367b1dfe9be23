package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestOutcome;
import dev.muster.suites.RequestLedger.Fact;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.LockSupport;

/** Sends requests from a node until its process ends, like a listener that is not registered with {@code closeFirst}. */
final class ShopLoad {
    static final int REGISTERS = 32;

    private static final Duration INTERVAL = Duration.ofMillis(40);

    enum Kind {
        TELL,
        STAMP,
        ASK,
        FORWARD,
        BUFFER,
        AWAIT,
        PAY
    }

    private ShopLoad() {}

    static String registerOf(String id) {
        return Integer.toString(Math.floorMod(id.hashCode(), REGISTERS));
    }

    static void start(Node node) {
        Thread sender = new Thread(() -> {
            for (int round = 0; ; round++) {
                for (Kind kind : Kind.values()) {
                    String id = kind + "-" + node.self().node().uid() + "-" + round;
                    RequestLedger.append(Fact.SENT, id);
                    try {
                        CompletionStage<?> unused = send(node, kind, id)
                                .whenComplete((reply, failure) -> RequestLedger.append(outcomeOf(failure), id));
                    } catch (RuntimeException refused) {
                        RequestLedger.append(Fact.REFUSED, id);
                    }
                    LockSupport.parkNanos(INTERVAL.toNanos());
                }
            }
        });
        sender.setDaemon(true);
        sender.start();
    }

    private static CompletionStage<?> send(Node node, Kind kind, String id) {
        EntityRef<Register> register = node.entity(Register.class, registerOf(id));
        EntityRef<Clerk> clerk = node.entity(Clerk.class, id);
        return switch (kind) {
            case TELL, STAMP -> tell(register, new Register.Enter(id));
            case ASK -> register.ask(new Register.Enter(id));
            case FORWARD -> tell(clerk, new Clerk.Forward(id));
            case BUFFER -> tell(clerk, new Clerk.Buffer(id));
            case AWAIT -> clerk.ask(new Clerk.Await(id));
            case PAY -> clerk.ask(new Clerk.Pay(id));
        };
    }

    private static <E extends Entity<E>> CompletionStage<?> tell(EntityRef<E> entity, Request<E, Void> request) {
        entity.tell(request);
        return CompletableFuture.allOf();
    }

    private static Fact outcomeOf(Throwable failure) {
        if (failure == null) {
            return Fact.ACCEPTED;
        }
        return failure instanceof EntityException known && known.outcome() == RequestOutcome.NOT_APPLIED
                ? Fact.REFUSED
                : Fact.UNKNOWN;
    }
}
