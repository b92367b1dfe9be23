package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.testkit.NodeSetup;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Records the user of each request, and runs on releases of Muster with and without request contexts. */
final class Guestbook extends EventSourcedEntity<Guestbook, Guestbook.Lines, Guestbook.Signed> {
    record Lines(List<String> all) {}

    record Signed(String line) {}

    record Sign(String text) implements Request<Guestbook, String> {}

    /** Fails until the {@link Gate} is open, so that it stays in the store. */
    record SignLater(String text) implements Request<Guestbook, String> {}

    record Invite(String other) implements Request<Guestbook, Void> {}

    record Remind() implements Request<Guestbook, Void> {}

    record Read() implements Request<Guestbook, List<String>> {}

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            EntitySettings patient = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1));
            node.entity(Guestbook.class, Guestbook::new, patient.withSnapshotEvery(2))
                    .entity(Tour.class, Tour::new, patient);
        }
    }

    /** Its plan is the number of guests, of whom the last waits for the {@link Gate}. */
    static final class Tour extends Workflow<Tour, Integer> {
        Tour() {
            forEach(
                    "greet",
                    guests -> IntStream.rangeClosed(1, guests).boxed().toList(),
                    String::valueOf,
                    (guests, guest) -> ask(
                            Guestbook.class,
                            guest.equals(guests) ? "last-of-" + guests : "tour-of-" + guests,
                            guest.equals(guests) ? new SignLater("guest") : new Sign("guest")));
        }
    }

    Guestbook() {
        super(new Lines(List.of()));
        if (RequestUsers.IS_SUPPORTED) {
            storeContextWithEvents(RequestUsers.KEY);
        }
        on(Sign.class, sign -> persist(signed(sign.text())).thenReply(lines -> RequestUsers.current()));
        on(SignLater.class, sign -> {
            if (!Gate.isOpen()) {
                throw new IllegalStateException("the gate is closed");
            }
            return persist(signed(sign.text())).thenReply(lines -> RequestUsers.current());
        });
        on(
                Invite.class,
                invite -> persist(signed("invited"), signed("snapshot"))
                        .thenSend(entity(Guestbook.class, invite.other()), new SignLater("message"))
                        .thenDone());
        on(
                Remind.class,
                remind -> persist()
                        .remind("sign", Duration.ofSeconds(1), new SignLater("reminder"))
                        .thenDone());
        on(Read.class, read -> reply(state().all()));
    }

    private static Signed signed(String text) {
        return new Signed(text + ":" + RequestUsers.current());
    }

    @Override
    protected Lines apply(Lines lines, Signed event) {
        return new Lines(
                Stream.concat(lines.all().stream(), Stream.of(event.line())).toList());
    }
}
