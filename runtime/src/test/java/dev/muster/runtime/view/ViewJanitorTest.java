package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.InMemoryViewStore;
import dev.muster.persistence.view.ViewStore;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ViewJanitorTest {
    private static final TableName CURRENT = new TableName("lots", "02", "Lot", "ours");
    private static final TableName FORMER = new TableName("bids", "01", "Bid", "ours");

    private final ViewStore store = new InMemoryViewStore();
    private final PrunedLog log = new PrunedLog();
    private final ViewJanitor janitor = new ViewJanitor(store, log, "ours");

    @Test
    void a_table_is_deleted_in_the_second_round_without_a_member_that_declares_it() {
        open(CURRENT, FORMER);

        janitor.runRound(CURRENT::equals).join();
        assertThat(tables()).containsExactly(CURRENT, FORMER);
        assertThat(log.followedTypes).containsExactlyInAnyOrder("Lot", "Bid");

        janitor.runRound(CURRENT::equals).join();
        assertThat(tables()).containsExactly(CURRENT);
        assertThat(log.followedTypes).containsExactly("Lot");
    }

    @Test
    void a_rollback_between_two_rounds_keeps_the_table() {
        open(FORMER);

        janitor.runRound(table -> false).join();
        janitor.runRound(table -> true).join();
        janitor.runRound(table -> false).join();

        assertThat(tables()).containsExactly(FORMER);
    }

    @Test
    void a_table_whose_entities_are_hosted_is_deleted_at_once() {
        open(CURRENT, FORMER, new TableName("lots", "01", "Lot", "ours"));
        store.listTables()
                .join()
                .forEach(table -> store.commit(
                                table.id(),
                                table.step(),
                                new ViewStore.Progress("", ">", true),
                                List.of(),
                                List.of(),
                                List.of())
                        .join());

        janitor.deleteOutdated(CURRENT::equals, Set.of("Lot")).join();

        assertThat(tables()).containsExactlyInAnyOrder(CURRENT, FORMER);
    }

    @Test
    void a_build_survives_the_restart_of_its_only_node() {
        open(CURRENT);

        janitor.deleteOutdated(table -> false, Set.of("Lot")).join();
        janitor.runRound(table -> false).join();

        assertThat(tables()).containsExactly(CURRENT);
    }

    @Test
    void the_tables_of_another_cluster_are_left_alone() {
        open(FORMER.withOwner("theirs"));

        janitor.runRound(table -> false).join();
        janitor.runRound(table -> false).join();

        assertThat(tables()).hasSize(1);
    }

    private void open(TableName... names) {
        List.of(names).forEach(name -> store.open(name.text()).join());
    }

    private List<TableName> tables() {
        return store.listTables().join().stream()
                .map(table -> TableName.parse(table.name()))
                .toList();
    }

    private static final class PrunedLog implements ChangeLog {
        Set<String> followedTypes;

        @Override
        public CompletableFuture<?> prune(Set<String> types) {
            followedTypes = types;
            return CompletableFuture.completedFuture(true);
        }

        @Override
        public CompletableFuture<String> begin(String entityType, IdSource source) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Feed follow(String entityType, IdSource source, String offset) {
            throw new UnsupportedOperationException();
        }
    }
}
