package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.util.List;
import org.junit.jupiter.api.Test;

class ApplicationKitIdsTest {
    public static final class Tally extends EventSourcedEntity<Tally, Integer, Tally.Added> {
        public record Add() implements Request<Tally, Void> {}

        public record Erase() implements Request<Tally, Void> {}

        public record Added() {}

        public Tally() {
            super(0);
            on(Add.class, add -> persist(new Added()).thenDone());
            on(Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected Integer apply(Integer count, Added added) {
            return count + 1;
        }
    }

    public static final class Note extends DurableEntity<Note, String> {
        public record Put() implements Request<Note, Void> {}

        public record Clear() implements Request<Note, Void> {}

        public Note() {
            super("");
            on(Put.class, put -> save("text").thenDone());
            on(Clear.class, clear -> forget().thenDone());
        }
    }

    @Test
    void lists_the_entities_that_have_stored_anything_since_their_last_erasure() {
        Node.Builder node = Node.named("ids").entity(Tally.class, Tally::new).entity(Note.class, Note::new);
        try (ApplicationKit kit = ApplicationKit.of(node, 1)) {
            for (String id : List.of("b", "erased", "a")) {
                kit.await(kit.entity(Tally.class, id).ask(new Tally.Add()));
                kit.await(kit.entity(Note.class, id).ask(new Note.Put()));
            }
            for (String id : List.of("erased", "a", "unwritten")) {
                kit.await(kit.entity(Tally.class, id).ask(new Tally.Erase()));
                kit.await(kit.entity(Note.class, id).ask(new Note.Clear()));
            }
            kit.await(kit.entity(Tally.class, "a").ask(new Tally.Add()));

            assertThat(kit.ids(Tally.class)).containsExactly("a", "b");
            assertThat(kit.ids(Note.class)).containsExactly("b");
        }
    }
}
