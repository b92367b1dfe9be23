package dev.muster.persistence.copy;

import dev.muster.persistence.command.CommandArguments;
import dev.muster.persistence.command.PostgresqlOptions;
import dev.muster.persistence.command.StoreCommandResult;
import dev.muster.persistence.postgresql.connection.Connector;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.postgresql.connection.SqlErrors;
import dev.muster.persistence.sqlite.DataOption;
import dev.muster.persistence.sqlite.LockedJournal;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.sqlite.SQLiteException;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code muster ctl journal copy}, which moves a stopped SQLite store to PostgreSQL. */
public final class CopyCommand {
    private static final String USAGE = """
            usage: muster ctl journal copy [--data FOLDER] --to JDBC-URL [--schema NAME]
                   muster ctl journal copy [--data FOLDER] --reactivate
              --data FOLDER   where the journal is, as muster.data of the nodes; default $MUSTER_DATA, or muster-data
              --to JDBC-URL   copies the journal into this PostgreSQL database, and then retires the file. The credentials come
                              from the URL, or from $MUSTER_PERSISTENCE_POSTGRESQL_USER and $MUSTER_PERSISTENCE_POSTGRESQL_PASSWORD
              --schema NAME   default $MUSTER_PERSISTENCE_POSTGRESQL_SCHEMA, or muster
              --reactivate    lets nodes use a retired journal again, without the writes made to PostgreSQL""";

    private static final class Options {
        @Mixin
        DataOption data;

        @Option(names = "--to")
        String url = "";

        @Option(names = "--schema")
        String schema = "";

        @Option(names = "--reactivate")
        boolean reactivates;

        Options(Map<String, String> environment) {
            this.data = new DataOption(environment);
        }
    }

    private CopyCommand() {}

    /**
     * Runs the command without exiting.
     *
     * @param arguments the arguments after {@code copy}
     * @throws IllegalArgumentException if the arguments are invalid
     * @throws IllegalStateException if the copy is refused or fails; it can be repeated
     */
    public static StoreCommandResult run(List<String> arguments, Map<String, String> environment) {
        Options options = new Options(environment);
        CommandArguments.parse(options, arguments, positional -> false, USAGE);
        if (options.reactivates != options.url.isEmpty()) {
            throw new IllegalArgumentException("give either --to or --reactivate; " + USAGE);
        }
        Path file = DataOption.requireExists(options.data.journalPath());
        if (options.reactivates) {
            return new StoreCommandResult(0, reactivate(file));
        }
        PostgresqlOptions target = new PostgresqlOptions();
        target.setUrl(options.url);
        if (!options.schema.isEmpty()) {
            target.setSchema(options.schema);
        }
        return new StoreCommandResult(0, copy(file, target.settings(environment)));
    }

    private static String copy(Path file, PostgresqlSettings settings) {
        try (LockedJournal source = LockedJournal.open(file);
                Connection target = Connector.open(settings)) {
            return new StoreCopy(source, target, settings)
                            .run()
                            .map(counts -> "Copied [" + file + "] to " + settings + " and verified it: " + counts + ".")
                            .orElse("[" + file + "] was already copied to " + settings + "; nothing was changed.")
                    + "\nThe file is retired. Start the nodes with muster.store = postgresql.";
        } catch (SQLiteException failed) {
            throw LockedJournal.explain(file, failed);
        } catch (SQLException failed) {
            throw new IllegalStateException(
                    SqlErrors.describe(settings, failed) + "\nIt is safe to run this command again.", failed);
        }
    }

    private static String reactivate(Path file) {
        try (LockedJournal journal = LockedJournal.open(file)) {
            if (journal.retirementNotice().isEmpty()) {
                return "[" + file + "] is not retired; nothing was changed.";
            }
            journal.reactivate();
            return "Nodes can use [" + file
                    + "] again after muster ctl restored. It lacks everything that was written to PostgreSQL after the copy.";
        } catch (SQLException failed) {
            throw LockedJournal.explain(file, failed);
        }
    }
}
