package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.risk.Risk;
import dev.muster.persistence.cassandra.CassandraRisks.ServerSettings;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ServerSettingsTest {
    private static final ServerSettings SAFE = new ServerSettings("a", Map.of("commitlog_sync", "group"));

    @Test
    void one_safe_answer_is_enough_while_the_other_servers_are_down() {
        assertThat(CassandraRisks.findInAnswers(List.of(SAFE))).isEmpty();
    }

    @Test
    void a_ring_without_any_answer_is_unchecked() {
        assertThat(CassandraRisks.findInAnswers(List.of())).map(Risk::name).containsExactly("unchecked-commit-log");
    }

    @Test
    void a_ring_is_unchecked_if_one_server_refuses_the_query() {
        assertThat(CassandraRisks.findInAnswers(List.of(SAFE, new ServerSettings("b", Map.of()))))
                .map(Risk::name)
                .containsExactly("unchecked-commit-log");
    }

    @Test
    void paxos_without_linearizable_reads_cannot_be_accepted() {
        ServerSettings unfenced = new ServerSettings(
                "b", Map.of("commitlog_sync", "batch", "paxos_variant", "v2_without_linearizable_reads"));

        assertThat(CassandraRisks.findInAnswers(List.of(SAFE, unfenced)))
                .singleElement()
                .satisfies(risk -> assertThat(risk.name()).isEmpty())
                .satisfies(risk -> assertThat(risk.description()).contains("[b]", "paxos_variant"));
    }
}
