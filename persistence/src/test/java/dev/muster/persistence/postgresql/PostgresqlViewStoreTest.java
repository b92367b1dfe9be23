package dev.muster.persistence.postgresql;

import dev.muster.persistence.view.ViewStore;
import dev.muster.persistence.view.ViewStoreContract;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class PostgresqlViewStoreTest extends ViewStoreContract {
    private StoreClient client;

    @Override
    protected ViewStore openStore() {
        client = new StoreClient(TestPostgresql.server().createDatabase(), "schema = shop");
        return client.store.viewStore().orElseThrow();
    }

    @Override
    protected void closeStore() {
        if (client != null) {
            client.close();
        }
    }
}
