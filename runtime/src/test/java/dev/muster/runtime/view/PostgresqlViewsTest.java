package dev.muster.runtime.view;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
@Tag("slow")
class PostgresqlViewsTest extends NodeViewsContract {
    private String url;

    @BeforeEach
    void createDatabase() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        url = PostgresqlServer.shared().createDatabase();
    }

    @Override
    Node.Builder withStore(Node.Builder builder) {
        return builder.postgresql(url);
    }
}
