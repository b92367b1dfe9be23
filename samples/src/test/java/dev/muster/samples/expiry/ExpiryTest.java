package dev.muster.samples.expiry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the manual's recipe for an entity that expires. */
class ExpiryTest {
    private final ApplicationKit app = ApplicationKit.of(Node.named("drafts").entity(Draft.class, Draft::new), 1);

    static final class Draft extends DurableEntity<Draft, String> {
        record Edit(String text) implements Request<Draft, Void> {}

        record Read() implements Request<Draft, String> {}

        record Expire() implements Request<Draft, Void> {}

        Draft() {
            super("");
            on(
                    Edit.class,
                    edit -> save(edit.text())
                            .remind("expire", Duration.ofDays(30), new Expire())
                            .thenDone());
            on(Expire.class, expire -> forget().thenDone());
            on(Read.class, read -> reply(state()));
        }
    }

    @AfterEach
    void stop() {
        app.close();
    }

    @Test
    void a_draft_expires_thirty_days_after_its_last_edit_despite_restarts_and_reads() {
        draft().await(new Draft.Edit("first"));
        app.advance(Duration.ofDays(20));
        draft().await(new Draft.Edit("second"));
        app.restart();

        app.advance(Duration.ofDays(29));
        String beforeExpiry = draft().await(new Draft.Read());
        app.advance(Duration.ofDays(2));

        assertThat(beforeExpiry).isEqualTo("second");
        assertThat(draft().await(new Draft.Read())).isEmpty();
    }

    @Test
    void an_id_that_is_used_again_expires_again() {
        draft().await(new Draft.Edit("first"));
        app.advance(Duration.ofDays(31));

        draft().await(new Draft.Edit("second"));
        String beforeExpiry = draft().await(new Draft.Read());
        app.advance(Duration.ofDays(31));

        assertThat(beforeExpiry).isEqualTo("second");
        assertThat(draft().await(new Draft.Read())).isEmpty();
    }

    private EntityRef<Draft> draft() {
        return app.entity(Draft.class, "d");
    }
}
