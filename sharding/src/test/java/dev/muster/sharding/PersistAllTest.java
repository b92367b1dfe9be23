package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PersistAllTest {
    private final ClusterKit app = ClusterKit.of(ClusterKit.application().entity(Text.class, Text::new), 1);
    private final EntityRef<Text> text = app.entity(Text.class, "t");

    static final class Text extends EventSourcedEntity<Text, String, Text.Typed> {
        record Typed(String word) {}

        record Type(List<String> words) implements Request<Text, String> {}

        record TypeTwice() implements Request<Text, Void> {}

        Text() {
            super("");
            on(
                    Type.class,
                    type -> persistAll(type.words().stream().map(Typed::new).toList())
                            .thenReply(all -> all));
            on(TypeTwice.class, twice -> {
                List<Typed> events = List.of(new Typed("a"));
                persistAll(events).remind("lost", Duration.ofDays(1), new TypeTwice());
                return persistAll(events).thenDone();
            });
        }

        @Override
        protected String apply(String all, Typed event) {
            return all + event.word();
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    @Test
    void the_events_of_a_list_are_stored_in_order() {
        assertThat(text.await(new Text.Type(List.of("a", "b")))).isEqualTo("ab");
        assertThat(text.await(new Text.Type(List.of()))).isEqualTo("ab");

        assertThat(app.events(Text.class, "t")).containsExactly(new Text.Typed("a"), new Text.Typed("b"));
    }

    @Test
    void two_writes_with_the_same_list_are_not_taken_for_one() {
        assertThatThrownBy(() -> text.await(new Text.TypeTwice())).hasMessageContaining("more than once");
    }
}
