package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.testkit.NodeSetup;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Records the user of each request. */
final class Guestbook extends EventSourcedEntity<Guestbook, Guestbook.Lines, Guestbook.Signed> {
    static final String USER = "user";

    record Lines(List<String> all) {}

    record Signed(String line) {}

    record Sign(String text) implements Request<Guestbook, Void> {}

    record Read() implements Request<Guestbook, List<String>> {}

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            EntitySettings patient = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1));
            node.entity(Guestbook.class, Guestbook::new, patient.withSnapshotEvery(2));
        }
    }

    Guestbook() {
        super(new Lines(List.of()));
        storeContextWithEvents(USER);
        on(Sign.class, sign -> persist(signed(sign.text())).thenDone());
        on(Read.class, read -> reply(state().all()));
    }

    private static Signed signed(String text) {
        return new Signed(text + ":" + RequestContext.current().get(USER).orElse("nobody"));
    }

    @Override
    protected Lines apply(Lines lines, Signed event) {
        return new Lines(
                Stream.concat(lines.all().stream(), Stream.of(event.line())).toList());
    }
}
