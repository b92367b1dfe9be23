package dev.muster.persistence.postgresql;

import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.PluginFixture;
import dev.muster.persistence.view.ViewStore;
import dev.muster.persistence.view.ViewStoreContract;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class DataSourceViewStoreTest extends ViewStoreContract {
    private ActorSystem system;
    private PlainPool pool;

    @Override
    protected ViewStore openStore() {
        pool = new PlainPool(TestPostgresql.server().createDatabase());
        system = PluginFixture.start(ConfigFactory.empty());
        return PostgresqlViewStore.on(pool, system);
    }

    @Override
    protected void closeStore() {
        if (system != null) {
            PluginFixture.stop(system);
            pool.close();
        }
    }
}
