package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.core.entity.DeclaredQueries;
import dev.muster.sharding.foundation.codec.WireNames;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An erased entity answers declared queries without being revived. */
@Tag("real-time")
class DormantEntityTest {
    private static ProgrammableNode node;

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        node = ProgrammableNode.start(snapshots, TestNode.PATIENT.withRemember(Remember.ENTITIES));
        for (Class<?> query : List.of(Programmable.Notes.class, Programmable.Note.class)) {
            DeclaredQueries.of(node.kit().system()).add(WireNames.nameOf(Programmable.class), WireNames.nameOf(query));
        }
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void queries_get_the_initial_state_after_one_on_activate() {
        writeAndErase("dormant-read");

        assertThat(node.notes("dormant-read")).isEmpty();
        assertThat(node.notes("dormant-read")).isEmpty();

        assertThat(Programmable.ACTIVATIONS).filteredOn("dormant-read"::equals).hasSize(2);
    }

    @Test
    void a_declared_query_that_writes_revives_the_entity_and_keeps_its_place() {
        EntityRef<Programmable> entity = writeAndErase("dormant-write");

        entity.tell(new Programmable.Note("first"));
        entity.tell(new Programmable.Note("second"));
        CompletionStage<List<String>> notes = entity.ask(new Programmable.Notes());

        assertThat(notes).succeedsWithin(ProgrammableNode.PATIENCE).isEqualTo(List.of("first", "second"));
        assertThat(Programmable.ACTIVATIONS).filteredOn("dormant-write"::equals).hasSize(2);
    }

    private static EntityRef<Programmable> writeAndErase(String id) {
        EntityRef<Programmable> entity = node.entity(id);
        entity.await(new Programmable.Note("old"));
        entity.await(new Programmable.Erase());
        return entity;
    }
}
