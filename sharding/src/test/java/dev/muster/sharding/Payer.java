package dev.muster.sharding;

import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;

/** Pays into purses through its outbox, and sets reminders. Its state is a list of notes. */
final class Payer extends EventSourcedEntity<Payer, List<String>, Payer.Noted> {
    record Noted(String text) {}

    record Pay(String purse, long cents) implements Request<Payer, Integer> {}

    /** Pays the given number of purses in one write. */
    record Share(int purses) implements Request<Payer, Void> {}

    /** Withdraws from a purse, which may reject the withdrawal. */
    record Take(String purse, long cents) implements Request<Payer, Void> {}

    /** Sends a message whose handler in the purse always fails. */
    record Waste(String purse) implements Request<Payer, Void> {}

    record Remember(String text, Duration after) implements Request<Payer, Void> {}

    /** Sets a reminder that erases the entity. */
    record LeaveSoon() implements Request<Payer, Void> {}

    record RememberDaily(String text) implements Request<Payer, Void> {}

    record Forget(String text) implements Request<Payer, Void> {}

    record Note(String text) implements Request<Payer, Void> {}

    record Notes() implements Request<Payer, List<String>> {}

    record Leave() implements Request<Payer, Void> {}

    Payer() {
        super(List.of());
        on(
                Pay.class,
                pay -> persist(new Noted("pays " + pay.cents()))
                        .thenSend(entity(Purse.class, pay.purse()), new Purse.Deposit(pay.cents()))
                        .thenReply(List::size));
        on(Share.class, share -> {
            Persisted<List<String>> gifts = persist();
            for (int purse = 0; purse < share.purses(); purse++) {
                gifts = gifts.thenSend(entity(Purse.class, "share" + purse), new Purse.Deposit(1));
            }
            return gifts.thenDone();
        });
        on(
                Take.class,
                take -> persist()
                        .thenSend(entity(Purse.class, take.purse()), new Purse.Withdraw(take.cents()))
                        .thenDone());
        on(
                Waste.class,
                waste -> persist()
                        .thenSend(entity(Purse.class, waste.purse()), new Purse.Lose(1))
                        .thenDone());
        onReply(
                Purse.Withdraw.class,
                (taken, left) -> persist(new Noted("took " + taken.cents() + ", left " + left))
                        .thenDone());
        onRejected(
                Purse.Withdraw.class, (wanted, why) -> persist(new Noted(why)).thenDone());
        on(
                Remember.class,
                remember -> persist()
                        .remind(remember.text(), remember.after(), new Note(remember.text()))
                        .thenDone());
        on(
                RememberDaily.class,
                remember -> persist()
                        .remindEvery(remember.text(), "0 6 * * *", ZoneOffset.UTC, new Note(remember.text()))
                        .thenDone());
        on(
                LeaveSoon.class,
                leave -> persist()
                        .remind("leave", Duration.ofMillis(1), new Leave())
                        .thenDone());
        on(Forget.class, forget -> persist().cancelReminder(forget.text()).thenDone());
        on(Note.class, note -> persist(new Noted(note.text())).thenDone());
        on(Notes.class, asked -> reply(state()));
        on(Leave.class, leave -> forget().thenDone());
    }

    @Override
    protected List<String> apply(List<String> notes, Noted event) {
        List<String> next = new ArrayList<>(notes);
        next.add(event.text());
        return next;
    }
}
