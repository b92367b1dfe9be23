package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.CqlSession;
import com.typesafe.config.ConfigException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** {@code ./muster ctl schema}: shows or makes the tables. */
public final class SchemaCommand {
    private static final String USAGE = """
            usage: muster ctl schema --print | --apply [OPTIONS]
              --copies N               of everything there; default 3
            """ + ServerOptions.USAGE;

    private SchemaCommand() {}

    /**
     * Exit codes: 0 if all is well, 1 if the tables cannot be made, 2 if the arguments or settings make no sense.
     *
     * @param arguments see the usage
     */
    public static void main(String[] arguments) {
        try {
            System.out.println(run(new ArrayDeque<>(List.of(arguments))));
            System.exit(0);
        } catch (IllegalArgumentException | ConfigException wrong) {
            System.err.println("muster ctl: " + wrong.getMessage());
            System.exit(2);
        } catch (IllegalStateException failed) {
            System.err.println("muster ctl: " + failed.getMessage());
            System.exit(1);
        }
    }

    /**
     * Does what the arguments say.
     *
     * @return what to tell
     * @throws IllegalArgumentException if they make no sense
     * @throws ConfigException if the settings cannot be read
     * @throws IllegalStateException if the tables cannot be made
     */
    static String run(Deque<String> rest) {
        String action = "";
        int copies = 3;
        ServerOptions servers = new ServerOptions();
        while (!rest.isEmpty()) {
            String option = rest.removeFirst();
            if (option.equals("--print") || option.equals("--apply")) {
                action = option;
                continue;
            }
            String value = rest.isEmpty() ? "" : rest.removeFirst();
            if (option.equals("--copies") && value.matches("[1-9][0-9]?")) {
                copies = Integer.parseInt(value);
            } else if (!servers.take(option, value)) {
                throw new IllegalArgumentException("cannot use '" + (option + " " + value).strip() + "'; " + USAGE);
            }
        }
        CassandraSettings settings = CassandraSettings.from(servers.config());
        return switch (action) {
            case "--print" -> Tables.script(settings.keyspace(), replication(settings, copies));
            case "--apply" -> apply(settings, copies);
            default -> throw new IllegalArgumentException(USAGE);
        };
    }

    private static String apply(CassandraSettings settings, int copies) {
        try (CqlSession session = Sessions.await(Sessions.open(settings.driver()))) {
            String replication = replication(settings, copies, session);
            StoreIdentity store = Sessions.await(Tables.create(session, settings.keyspace(), replication)
                    .thenCompose(made -> Tables.require(session, settings)));
            return "The keyspace " + settings.keyspace() + " has Muster's tables (identity " + store.identity() + ").";
        }
    }

    private static String replication(CassandraSettings settings, int copies) {
        return "{'class': 'NetworkTopologyStrategy', '" + settings.driver().getString(DriverSettings.DATACENTER) + "': "
                + copies + "}";
    }

    /** With more copies than servers, no majority would ever answer. */
    private static String replication(CassandraSettings settings, int copies, CqlSession session) {
        String datacenter = settings.driver().getString(DriverSettings.DATACENTER);
        long servers = session.getMetadata().getNodes().values().stream()
                .filter(node -> datacenter.equals(node.getDatacenter()))
                .count();
        if (copies > servers) {
            throw new IllegalStateException("--copies must be at most the number of servers in " + datacenter + ", "
                    + servers + ", was " + copies);
        }
        return replication(settings, copies);
    }
}
