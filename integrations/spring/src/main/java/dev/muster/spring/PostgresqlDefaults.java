package dev.muster.spring;

import static dev.muster.persistence.postgresql.connection.PostgresqlSettings.ROOT;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import dev.muster.runtime.Node;
import dev.muster.runtime.config.StoreSelection;
import dev.muster.runtime.node.BuilderAccess;
import dev.muster.runtime.node.NodeDeclarations;
import dev.muster.runtime.startup.StartupPlan;
import java.util.Map;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;

/**
 * Prepares a node that stores its data in PostgreSQL: runs the application's migrations first, and supplies the
 * application's connection details unless the node has its own. A node on Cassandra gets a database only for its
 * views, and any other node is left alone, whatever data source the application has.
 */
final class PostgresqlDefaults {
    private PostgresqlDefaults() {}

    /** Must run after all customizers, because any of them may select another store or database. */
    static void applyTo(Node.Builder node, ConfigurableListableBeanFactory beanFactory, Environment environment) {
        NodeDeclarations declarations = BuilderAccess.declarationsOf(node);
        boolean isOnCassandra;
        boolean needsUrl;
        boolean needsUser;
        boolean needsPassword;
        try {
            Config configured = ConfigFactory.parseMap(declarations.settings())
                    .withFallback(StartupPlan.loadApplicationConfig(declarations.settings()));
            Config settings = configured
                    .withFallback(ConfigFactory.defaultReference())
                    .resolve(ConfigResolveOptions.defaults().setAllowUnresolved(true));
            String store = read(settings, "muster.store");
            isOnCassandra = store.equalsIgnoreCase("cassandra");
            if (!isOnCassandra
                    && !store.equalsIgnoreCase("postgresql")
                    && !StoreSelection.isSelectedByUrl(configured, settings)) {
                return;
            }
            needsUrl = declarations.dataSource() == null
                    && read(settings, ROOT + ".url").isEmpty();
            needsUser = read(settings, ROOT + ".user").isEmpty();
            // The application's password belongs to the application's user.
            needsPassword = needsUser && read(settings, ROOT + ".password").isEmpty();
        } catch (ConfigException | IllegalArgumentException invalid) {
            return; // The node reports invalid settings when it starts.
        }

        if (isOnCassandra) {
            ViewBeans.supplyDatabase(node, beanFactory, environment);
            return;
        }
        DatabaseMigrations.run(beanFactory, environment);
        if (needsUrl) {
            ApplicationDatabase database = ApplicationDatabase.find(beanFactory, environment);
            node.settings(Map.of(ROOT + ".url", database.url()));
            if (needsUser) {
                node.settings(Map.of(ROOT + ".user", database.user()));
            }
            if (needsPassword) {
                node.settings(Map.of(ROOT + ".password", database.password()));
            }
        }
    }

    /** Ignores surrounding spaces and quotes, as the node does. */
    private static String read(Config settings, String key) {
        return settings.getString(key)
                .strip()
                .replaceFirst("^([\"'])(.*)\\1$", "$2")
                .strip();
    }
}
