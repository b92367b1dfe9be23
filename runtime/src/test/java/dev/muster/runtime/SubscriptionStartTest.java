package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.web.ServerSentEvent;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the first elements that a subscriber gets. */
class SubscriptionStartTest {
    private static final Duration MOMENT = Duration.ofSeconds(1);

    public static final class Playlist extends EventSourcedEntity<Playlist, List<String>, Playlist.Arranged> {
        public record Arrange(List<String> songs) implements Request<Playlist, Void> {}

        public record Get() implements Request<Playlist, Set<String>> {}

        public record Arranged(List<String> songs) {}

        public Playlist() {
            super(List.of());
            on(Arrange.class, arrange -> persist(new Arranged(arrange.songs())).thenDone());
            on(Get.class, get -> reply(new LinkedHashSet<>(state())));
        }

        @Override
        protected List<String> apply(List<String> songs, Arranged arranged) {
            return arranged.songs();
        }
    }

    private final ApplicationKit kit = ApplicationKit.of(Node.named("music").entity(Playlist.class, Playlist::new), 1);
    private final EntityRef<Playlist> playlist = kit.entity(Playlist.class, "p");

    @AfterEach
    void close() {
        kit.close();
    }

    @Test
    void a_new_watch_gets_the_newest_reply_although_it_equals_the_one_before() {
        arrange("a", "b");
        var earlier = kit.collect(playlist.watch(new Playlist.Get()));
        kit.advance(MOMENT);
        arrange("b", "a");
        kit.advance(MOMENT);

        var later = kit.collect(playlist.watch(new Playlist.Get()));
        kit.advance(MOMENT);

        assertThat(later.elements().get(0)).containsExactly("b", "a");
        assertThat(earlier.elements()).hasSize(1);
    }

    @Test
    void the_events_of_a_feed_after_a_position_resume_from_the_last_event_id() {
        List.of("a", "b", "c").forEach(this::arrange);
        ServerSentEvents events =
                ServerSentEvents.of(kit.eventsOf(Playlist.class, "p").after(1));

        var opened = kit.collect(events.open(null));
        var resumed = kit.collect(events.open("2"));
        kit.advance(MOMENT);

        assertThat(idsOf(opened.elements())).containsExactly("2", "3");
        assertThat(idsOf(resumed.elements())).containsExactly("3");
    }

    private void arrange(String... songs) {
        kit.await(playlist.ask(new Playlist.Arrange(Arrays.asList(songs))));
    }

    private static List<String> idsOf(List<ServerSentEvent> events) {
        return events.stream().map(ServerSentEvent::id).filter(Objects::nonNull).toList();
    }
}
