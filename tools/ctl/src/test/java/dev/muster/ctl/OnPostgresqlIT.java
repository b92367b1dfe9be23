package dev.muster.ctl;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class OnPostgresqlIT extends StoredEntitiesContract {
    private String url;

    @Override
    Node.Builder stored(Node.Builder node) {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        if (url == null) {
            url = PostgresqlServer.shared().createDatabase();
        }
        return node.postgresql(url);
    }
}
