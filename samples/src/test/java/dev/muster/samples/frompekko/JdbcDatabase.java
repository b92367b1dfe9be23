package dev.muster.samples.frompekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.postgresql.PostgresqlServer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.UUID;

/** A database with the schema of {@code pekko-persistence-jdbc}, an owner, and a role that can only read. */
final class JdbcDatabase {
    private static final String READER_PASSWORD = "reader";

    private final String readerName = "reader_" + UUID.randomUUID().toString().replace("-", "");
    private final String profile;
    private final String url;
    private final String user;
    private final String password;

    private JdbcDatabase(String profile, String url, String user, String password) {
        this.profile = profile;
        this.url = url;
        this.user = user;
        this.password = password;
    }

    static JdbcDatabase h2() throws IOException, SQLException {
        String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DATABASE_TO_UPPER=false";
        DriverManager.getConnection(url + ";DB_CLOSE_DELAY=-1", "owner", "owner")
                .close();
        return new JdbcDatabase("slick.jdbc.H2Profile$", url, "owner", "owner").createSchema("h2");
    }

    static JdbcDatabase postgresql(PostgresqlServer server) throws IOException, SQLException {
        String url = server.createDatabase().replaceFirst("\\?.*", "");
        return new JdbcDatabase("slick.jdbc.PostgresProfile$", url, server.user(), server.password())
                .createSchema("postgres");
    }

    private JdbcDatabase createSchema(String dialect) throws IOException, SQLException {
        String script = "/schema/" + dialect + "/" + dialect + "-create-schema.sql";
        try (InputStream schema = JdbcDatabase.class.getResourceAsStream(script)) {
            execute(new String(schema.readAllBytes(), StandardCharsets.UTF_8).split(";", -1));
        }
        execute(
                "CREATE USER " + readerName + " PASSWORD '" + READER_PASSWORD + "'",
                "GRANT SELECT ON event_journal, snapshot TO " + readerName);
        return this;
    }

    Config ownerConfig() {
        return config(user, password);
    }

    Config readerConfig() {
        return config(readerName, READER_PASSWORD);
    }

    private Config config(String role, String rolePassword) {
        return ConfigFactory.parseMap(
                        Map.of("profile", profile, "db.url", url, "db.user", role, "db.password", rolePassword))
                .atPath("pekko-persistence-jdbc.shared-databases.slick")
                .withFallback(ConfigFactory.parseResources("from-pekko.conf"));
    }

    void execute(String... statements) throws SQLException {
        executeAs(user, password, statements);
    }

    void executeAsReader(String... statements) throws SQLException {
        executeAs(readerName, READER_PASSWORD, statements);
    }

    private void executeAs(String role, String rolePassword, String... statements) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url, role, rolePassword);
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }
}
