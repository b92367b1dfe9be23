package dev.muster.runtime;

import dev.muster.postgresql.PostgresqlServer;
import org.junit.jupiter.api.Tag;

@Tag("slow")
@Tag("real-time")
class StoreRecoveryPostgresqlTest extends StoreRecoveryContract {
    @Override
    String startStore() {
        return "127.0.0.1:" + PostgresqlServer.shared().port();
    }

    @Override
    Node.Builder withStore(Node.Builder node, String address) {
        return node.postgresql(PostgresqlServer.shared().createDatabase().replaceFirst("//[^/]+", "//" + address));
    }
}
