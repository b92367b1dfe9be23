package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the state in memory is what a restart would read, whatever an entity changes in place. */
@SuppressWarnings({"SameNameButDifferent", "JavaUtilDate"}) // Each release has its own beans of the same name.
class UnsavedChangesTest {
    private static final int SIZE = 5000;

    enum Ending {
        REPLY,
        REJECT,
        EMPTY_WRITE,
        IN_THEN_REPLY,
        IN_THEN_RUN
    }

    record Numbers(List<Integer> all) {
        static Numbers initial() {
            return new Numbers(new ArrayList<>(IntStream.range(0, SIZE).boxed().toList()));
        }

        Numbers spoil() {
            all.add(-1);
            return this;
        }
    }

    static final class Sheet extends DurableEntity<Sheet, Numbers> {
        record Spoil(Ending ending) implements Request<Sheet, Numbers> {}

        record Add() implements Request<Sheet, Integer> {}

        Sheet() {
            super(Numbers.initial());
            on(Spoil.class, spoil -> switch (spoil.ending()) {
                case REPLY, EMPTY_WRITE -> reply(state().spoil());
                case REJECT -> reject("" + state().spoil().all().size());
                case IN_THEN_REPLY -> save(state()).thenReply(Numbers::spoil);
                case IN_THEN_RUN -> save(state()).thenRun(Numbers::spoil).thenReply(numbers -> null);
            });
            on(Add.class, add -> {
                state().all().add(0);
                return save(state()).thenReply(numbers -> numbers.all().size());
            });
        }
    }

    record Added(List<Integer> seen) {}

    static final class Log extends EventSourcedEntity<Log, Numbers, Added> {
        record Spoil(Ending ending) implements Request<Log, Numbers> {}

        record SpoilAndAdd() implements Request<Log, Integer> {}

        Log() {
            super(Numbers.initial());
            on(Spoil.class, spoil -> switch (spoil.ending()) {
                case REPLY -> reply(state().spoil());
                case REJECT -> reject("" + state().spoil().all().size());
                case EMPTY_WRITE -> persist().thenReply(Numbers::spoil);
                case IN_THEN_REPLY -> persist(new Added(List.of())).thenReply(Numbers::spoil);
                case IN_THEN_RUN ->
                    persist(new Added(List.of())).thenRun(Numbers::spoil).thenReply(numbers -> null);
            });
            on(
                    SpoilAndAdd.class,
                    add -> persist(new Added(state().spoil().all()))
                            .thenReply(numbers -> numbers.all().size()));
        }

        /** Adds one number if the event has a spoiled list. */
        @Override
        protected Numbers apply(Numbers numbers, Added event) {
            if (event.seen().contains(-1)) {
                numbers.all().add(0);
            }
            return numbers;
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_change_that_is_not_saved_reaches_only_the_reply(Ending ending) {
        try (ClusterKit app = ClusterKit.of(
                ClusterKit.application().entity(Sheet.class, Sheet::new).entity(Log.class, Log::new), 1)) {
            EntityRef<Sheet> sheet = app.entity(Sheet.class, "s");
            EntityRef<Log> log = app.entity(Log.class, "l");

            assertThat(List.of(
                            sheet.ask(new Sheet.Spoil(ending)),
                            sheet.once("key").ask(new Sheet.Spoil(ending)),
                            log.ask(new Log.Spoil(ending)),
                            log.once("key").ask(new Log.Spoil(ending))))
                    .extracting(reply -> app.await(reply.handle((numbers, failure) ->
                            numbers == null ? 0 : numbers.all().size())))
                    .containsOnly(ending == Ending.REJECT || ending == Ending.IN_THEN_RUN ? 0 : SIZE + 1);

            assertThat(sheet.await(new Sheet.Add())).isEqualTo(SIZE + 1);
            assertThat(log.await(new Log.SpoilAndAdd())).isEqualTo(SIZE + 1);
            app.restart();
            assertThat(sheet.await(new Sheet.Add())).isEqualTo(SIZE + 2);
            assertThat(log.await(new Log.SpoilAndAdd())).isEqualTo(SIZE + 2);
        }
    }

    @Wire("Profile")
    static final class Plain extends DurableEntity<Plain, Plain.State> {
        @WireBean
        static final class State {
            public String name;
        }

        Plain() {
            super(new State());
        }
    }

    @Wire("Profile")
    static final class Dated extends DurableEntity<Dated, Dated.State> {
        @WireBean
        static final class State {
            public String name;
            public Date created = new Date();
            public Date seen = new Date(0);
        }

        Dated() {
            super(new State());
        }
    }

    @Test
    void a_changing_initial_value_is_refused_only_for_a_field_that_stored_data_lacks(@TempDir Path folder) {
        ProtocolTable dated = ProtocolTable.of(List.of(EntityType.of(Dated.class, Dated::new)));
        ProtocolTable.of(List.of(EntityType.of(Plain.class, Plain::new))).requireRollout(folder.resolve("plain.txt"));

        dated.requireRollout(folder.resolve("dated.txt"));
        assertThatThrownBy(() -> dated.requireRollout(folder.resolve("plain.txt")))
                .hasMessageContaining("the new field created of State")
                .hasMessageNotContaining("seen");
    }
}
