package dev.muster.runtime.startup;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/** The entities of several releases of one application. */
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
final class Shop {
    /**
     * While this is set, the handlers of {@code Tip} and {@code Write} throw, so such a message stays in the outbox of
     * its sender.
     */
    static final AtomicBoolean RECEIVERS_FAIL = new AtomicBoolean();

    private Shop() {}

    private static void requireWorking() {
        if (RECEIVERS_FAIL.get()) {
            throw new IllegalStateException("out of order");
        }
    }

    /** The release without the request {@code Tip}. */
    @Wire("Till")
    static final class PlainTill extends EventSourcedEntity<PlainTill, Long, PlainTill.Added> {
        record Added(long cents) {}

        record Add(long cents) implements Request<PlainTill, Void> {}

        record Total() implements Request<PlainTill, Long> {}

        record TipLater(long cents, Duration delay) implements Request<PlainTill, Void> {}

        PlainTill() {
            super(0L);
            on(Add.class, add -> persist(new Added(add.cents())).thenDone());
            on(Total.class, total -> reply(state()));
            on(
                    TipLater.class,
                    later -> persist()
                            .remind("tip", later.delay(), new Add(later.cents()))
                            .thenDone());
        }

        @Override
        protected Long apply(Long total, Added added) {
            return total + added.cents();
        }
    }

    /** Adds the request {@code Tip}, which it stores as a reminder and as a message. */
    @Wire("Till")
    static final class Till extends EventSourcedEntity<Till, Long, Till.Added> {
        record Added(long cents) {}

        record Add(long cents) implements Request<Till, Void> {}

        record Tip(long cents) implements Request<Till, Long> {}

        record Total() implements Request<Till, Long> {}

        record TipLater(long cents, Duration delay) implements Request<Till, Void> {}

        record CancelTip() implements Request<Till, Void> {}

        record SendTip(String to, long cents) implements Request<Till, Void> {}

        Till() {
            super(0L);
            on(Add.class, add -> persist(new Added(add.cents())).thenDone());
            on(Tip.class, tip -> {
                requireWorking();
                return persist(new Added(tip.cents())).thenReply(total -> total);
            });
            on(Total.class, total -> reply(state()));
            on(
                    TipLater.class,
                    later -> persist()
                            .remind("tip", later.delay(), new Tip(later.cents()))
                            .thenDone());
            on(CancelTip.class, cancel -> persist().cancelReminder("tip").thenDone());
            on(
                    SendTip.class,
                    send -> persist()
                            .thenSend(entity(Till.class, send.to()), new Tip(send.cents()))
                            .thenDone());
        }

        @Override
        protected Long apply(Long total, Added added) {
            return total + added.cents();
        }
    }

    /** Replaces {@code Tip} with {@code Bonus}, which counts double. */
    @Wire("Till")
    static final class BonusTill extends EventSourcedEntity<BonusTill, Long, BonusTill.Added> {
        record Added(long cents) {}

        record Tip(long cents) {}

        record Bonus(long halfCents) implements Request<BonusTill, Long> {}

        record Total() implements Request<BonusTill, Long> {}

        BonusTill() {
            super(0L);
            on(Bonus.class, bonus -> persist(new Added(bonus.halfCents())).thenReply(total -> total));
            on(Total.class, total -> reply(state()));
            upcastRequest(Tip.class, Bonus.class, tip -> new Bonus(2 * tip.cents()));
        }

        @Override
        protected Long apply(Long total, Added added) {
            return total + added.cents();
        }
    }

    /** Sends tips to a {@link Till}, and has reminders of its own. */
    static final class Guest extends DurableEntity<Guest, Long> {
        record Leave(long cents) implements Request<Guest, Void> {}

        record Return(Duration after) implements Request<Guest, Void> {}

        Guest() {
            super(0L);
            on(
                    Leave.class,
                    leave -> save(leave.cents())
                            .thenSend(entity(Till.class, "bar"), new Till.Tip(leave.cents()))
                            .thenDone());
            on(
                    Return.class,
                    back -> save(0L).remind("return", back.after(), new Leave(1))
                            .thenDone());
        }
    }

    /** Leaves a tip in a {@link Till}, then waits for a signal without a deadline. */
    @Wire("Visit")
    static final class Visit extends Workflow<Visit, Visit.Plan> {
        record Plan(long tip) {}

        record Leave() implements Request<Visit, Void> {}

        Visit() {
            step("tip", plan -> plan.tip() == 0 ? nothing() : ask(Till.class, "bar", new Till.Tip(plan.tip())));
            waitFor("leave", Leave.class);
        }
    }

    /** The same workflow in a release without tills. */
    @Wire("Visit")
    static final class FreeVisit extends Workflow<FreeVisit, FreeVisit.Plan> {
        record Plan(long tip) {}

        record Leave() implements Request<FreeVisit, Void> {}

        FreeVisit() {
            step("tip", plan -> nothing());
            waitFor("leave", Leave.class);
        }
    }

    /** A type that every release has. */
    @Wire("Note")
    static final class Note extends DurableEntity<Note, String> {
        record Write(String text) implements Request<Note, Void> {}

        record CopyTo(String id, String text) implements Request<Note, Void> {}

        Note() {
            super("");
            on(Write.class, write -> {
                requireWorking();
                return save(write.text()).thenDone();
            });
            on(
                    CopyTo.class,
                    copy -> save("").thenSend(entity(Note.class, copy.id()), new Write(copy.text()))
                            .thenDone());
        }
    }
}
