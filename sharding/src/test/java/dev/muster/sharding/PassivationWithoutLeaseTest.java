package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A node without a lease may have been replaced, and could not send what {@code onPassivate} tells. */
class PassivationWithoutLeaseTest {
    private static final Duration IDLE = Duration.ofSeconds(2);
    private static final Duration OUTAGE = Duration.ofSeconds(20);

    private final List<String> callbacks = new ArrayList<>();
    private final ClusterKit app = ClusterKit.of(
            ClusterKit.application()
                    .entity(Programmable.class, Programmable::new, EntitySettings.defaults())
                    .entity(
                            Session.class,
                            () -> new Session(callbacks),
                            EntitySettings.defaults().withPassivateAfter(IDLE)),
            1);

    static final class Session extends Entity<Session> {
        record Touch() implements Request<Session, Void> {}

        private final List<String> callbacks;

        Session(List<String> callbacks) {
            this.callbacks = callbacks;
            on(Touch.class, touch -> done());
        }

        @Override
        protected void onActivate() {
            callbacks.add("activated");
        }

        @Override
        protected void onPassivate() {
            callbacks.add("passivated");
            entity(Programmable.class, "log").tell(new Programmable.Note(id() + " left"));
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    @Test
    void an_idle_entity_is_passivated_when_the_lease_returns_and_its_tell_arrives() {
        touch();

        loseLeaseFor(OUTAGE);
        assertThat(callbacks).containsExactly("activated");
        app.advance(IDLE);

        assertThat(callbacks).containsExactly("activated", "passivated");
        assertThat(app.events(Programmable.class, "log")).containsExactly(new Programmable.Noted("a left"));
    }

    @Test
    void a_request_right_after_the_outage_keeps_the_entity_until_it_is_idle_again() {
        touch();
        loseLeaseFor(OUTAGE);

        touch();
        app.advance(IDLE.dividedBy(2));
        assertThat(callbacks).containsExactly("activated");
        app.advance(IDLE.multipliedBy(3));

        assertThat(callbacks).containsExactly("activated", "passivated");
    }

    private void touch() {
        app.entity(Session.class, "a").await(new Session.Touch());
    }

    private void loseLeaseFor(Duration outage) {
        app.cluster().setLeaseCheck(node -> false);
        app.advance(outage);
        app.cluster().setLeaseCheck(node -> true);
    }
}
