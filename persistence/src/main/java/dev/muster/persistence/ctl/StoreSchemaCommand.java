package dev.muster.persistence.ctl;

import dev.muster.persistence.cassandra.SchemaCommand;
import dev.muster.persistence.command.CommandArguments;
import dev.muster.persistence.command.PostgresqlOptions;
import dev.muster.persistence.command.StoreOption;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

/** Implements {@code ctl schema}: parses the options of both stores, and runs the command on the selected one. */
final class StoreSchemaCommand {
    private static final String USAGE =
            """
            usage: muster ctl schema --print | --apply [OPTIONS]
              --store NAME             postgresql or cassandra; default: the store that the other options belong to,
                                       then postgresql if the environment variables select it, then cassandra
            options for PostgreSQL:
              --grant ROLE             also grants an existing role the privileges that nodes need
              --no-transaction         with --print, omits BEGIN and COMMIT, for a migration tool that adds its own
              --views                  the schema that holds the rows of views, instead of the store's schema
            """ + PostgresqlOptions.USAGE + "\noptions for Cassandra (--config also applies to PostgreSQL):\n"
                    + SchemaCommand.OPTIONS_USAGE;

    private static final class Options {
        @Option(names = "--grant")
        @Nullable
        String role;

        @Option(names = "--no-transaction", arity = "0")
        boolean omitsTransaction;

        @Option(names = "--views", arity = "0")
        boolean isForViews;

        @Mixin
        StoreOption store = new StoreOption();

        @Mixin
        PostgresqlOptions postgresql = new PostgresqlOptions();

        @Mixin
        SchemaCommand.Options common = new SchemaCommand.Options();
    }

    private StoreSchemaCommand() {}

    /**
     * Returns the text to print.
     *
     * @throws IllegalArgumentException if the arguments or settings are invalid
     * @throws IllegalStateException if the tables cannot be created
     */
    static String run(List<String> arguments, Map<String, String> environment) {
        Options options = new Options();
        ParseResult parsed = CommandArguments.parse(options, arguments, word -> false, USAGE);
        if (options.common.action().isEmpty()) {
            throw new IllegalArgumentException(USAGE);
        }
        StoreOption.Kind store =
                options.store.select(parsed, environment, () -> false).orElse(StoreOption.Kind.CASSANDRA);
        if (store == StoreOption.Kind.SQLITE && parsed.hasMatchedOption("--store")) {
            throw new IllegalArgumentException("the SQLite store needs no schema command; nodes create its tables");
        }
        return store == StoreOption.Kind.POSTGRESQL
                ? runOnPostgresql(options, environment)
                : SchemaCommand.run(options.common);
    }

    private static String runOnPostgresql(Options options, Map<String, String> environment) {
        String configFile = options.common.configFile();
        if (options.common.action().equals("--print")) {
            PostgresqlSchemaInstaller installer =
                    new PostgresqlSchemaInstaller(options.postgresql.schema(environment, configFile), options.role);
            String script = options.isForViews ? installer.viewScript() : installer.script();
            return options.omitsTransaction ? script : "BEGIN;\n\n" + script + "\n\nCOMMIT;";
        }
        if (options.omitsTransaction) {
            throw new IllegalArgumentException("--no-transaction applies only to --print");
        }
        PostgresqlSettings settings = options.postgresql.settings(environment, configFile);
        PostgresqlSchemaInstaller installer = new PostgresqlSchemaInstaller(settings.schema(), options.role);
        return options.isForViews ? installer.applyViews(settings) : installer.apply(settings);
    }
}
