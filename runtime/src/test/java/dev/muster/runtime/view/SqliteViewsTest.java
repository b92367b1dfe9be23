package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;

@Tag("real-time")
class SqliteViewsTest extends NodeViewsContract {
    @TempDir
    private Path data;

    @Override
    Node.Builder withStore(Node.Builder builder) {
        return builder.data(data);
    }

    @Test
    void a_node_with_a_view_database_does_not_start() {
        Node.Builder builder = builder().view(Lot.OPEN).viewDatabase(new PGSimpleDataSource());

        assertThatThrownBy(builder::start)
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("viewDatabase(...) is only for clusters on Cassandra");
    }
}
