package dev.muster.sharding.cluster.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
class PlanOptionalityTest {
    private static final EntityType<?> PLAIN = EntityType.of(Plain.class, Plain::new);
    private static final EntityType<?> WRAPPED = EntityType.of(Wrapped.class, Wrapped::new);
    private static final String REFUSAL = "Trip: its plan is an Optional in only one";

    private final MemoryContractStore store = new MemoryContractStore();

    @Wire("Trip")
    static final class Plain extends Workflow<Plain, String> {
        Plain() {
            step("rest", plan -> pause(Duration.ofSeconds(1)));
        }
    }

    @Wire("Trip")
    static final class Wrapped extends Workflow<Wrapped, Optional<String>> {
        Wrapped() {
            step("rest", plan -> pause(Duration.ofSeconds(1)));
        }
    }

    @Test
    void the_release_tests_refuse_a_plan_that_becomes_optional(@TempDir Path folder) {
        Path file = folder.resolve("protocol.txt");
        ProtocolTable.of(List.of(PLAIN)).requireRollout(file);
        ProtocolTable next = ProtocolTable.of(List.of(WRAPPED));

        assertThatThrownBy(() -> next.requireRollout(file)).hasMessageContaining(REFUSAL);
        assertThatThrownBy(() -> next.requireRollback(file)).hasMessageContaining(REFUSAL);
    }

    @Test
    void a_node_whose_plan_becomes_optional_is_refused() {
        start(PLAIN);

        assertThatThrownBy(() -> start(WRAPPED)).hasMessageContaining(REFUSAL);
    }

    @Test
    void a_node_whose_plan_ceases_to_be_optional_is_refused() {
        start(WRAPPED);

        assertThatThrownBy(() -> start(PLAIN)).hasMessageContaining(REFUSAL);
    }

    @Test
    void a_contract_without_the_mark_admits_an_optional_plan_and_gains_the_mark() {
        start(WRAPPED);
        ReleaseContract marked = store.current;
        store.current = ReleaseContract.parse(
                marked.toText().stream().filter(line -> !line.startsWith("///")).toList());

        start(WRAPPED);

        assertThat(store.current).isEqualTo(marked);
    }

    private void start(EntityType<?> type) {
        List<TypeProtocol> protocols = List.of(TestProtocols.of(type));
        ReleaseManager manager =
                new ReleaseManager("hash", () -> protocols, name -> new RolloutGuard(), store, Runnable::run);
        manager.joinContract()
                .thenCompose(joined -> manager.settleContract(() -> true))
                .toCompletableFuture()
                .join();
    }
}
