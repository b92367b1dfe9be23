package dev.muster.persistence.command;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

/** The {@code --store} option, and the rule by which a command chooses its store without it. Not thread safe. */
public final class StoreOption {
    /** The stores, each with the options that apply only to it. */
    public enum Kind {
        SQLITE("org.sqlite.JDBC", "--data"),
        CASSANDRA("com.datastax.oss.driver.api.core.CqlSession", "--servers", "--datacenter", "--keyspace", "--copies"),
        POSTGRESQL("org.postgresql.Driver", "--database", "--schema", "--grant", "--no-transaction", "--views");

        private final String driverClass;

        @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
        private final List<String> options;

        Kind(String driverClass, String... options) {
            this.driverClass = driverClass;
            this.options = List.of(options);
        }

        /**
         * Checks that the application's class path has this store's driver.
         *
         * @throws IllegalArgumentException if it does not; the message names the artifact to add
         */
        public void requireDriver() {
            try {
                Class.forName(driverClass, false, Kind.class.getClassLoader());
            } catch (ClassNotFoundException missing) {
                String store = name().toLowerCase(Locale.ROOT);
                throw new IllegalArgumentException(
                        "this command uses the store " + store
                                + ", whose driver is not on the class path; add dev.muster:muster-" + store
                                + ", or see the command's options for selecting another store",
                        missing);
            }
        }

        private static Optional<Kind> named(String name) {
            return Stream.of(values())
                    .filter(kind -> kind.name().equalsIgnoreCase(name.strip()))
                    .findFirst();
        }

        private static Optional<Kind> owning(String option) {
            return Stream.of(values())
                    .filter(kind -> kind.options.contains(option))
                    .findFirst();
        }
    }

    @Option(names = "--store")
    private String name = "";

    /**
     * Returns the store that {@code --store} names, or else the one that the other options belong to, or else that of
     * {@code MUSTER_STORE}, or else PostgreSQL if its URL is in the environment. Between the options of SQLite and Cassandra, the last one decides, and {@code --config}
     * counts as Cassandra's unless PostgreSQL is selected.
     *
     * @param hasSqliteStore whether a SQLite store exists that a node would prefer to such a URL
     * @throws IllegalArgumentException if the store is unknown, or an option contradicts the choice
     */
    public Optional<Kind> select(ParseResult parsed, Map<String, String> environment, BooleanSupplier hasSqliteStore) {
        List<String> given =
                parsed.matchedOptions().stream().map(OptionSpec::longestName).toList();
        List<Kind> implied =
                given.stream().flatMap(option -> Kind.owning(option).stream()).toList();
        if (!name.isEmpty()) {
            Kind named = Kind.named(name)
                    .orElseThrow(() -> CommandArguments.invalidArguments(
                            "--store " + name, "the stores are sqlite, cassandra and postgresql"));
            return Optional.of(requireOnlyOptionsOf(named, given));
        }
        boolean hasUrl = !environment
                .getOrDefault("MUSTER_PERSISTENCE_POSTGRESQL_URL", "")
                .isBlank();
        Optional<Kind> ofNodes = Kind.named(environment.getOrDefault("MUSTER_STORE", ""))
                .or(() -> Optional.of(Kind.POSTGRESQL).filter(any -> hasUrl && !hasSqliteStore.getAsBoolean()));
        if (implied.contains(Kind.POSTGRESQL) || (implied.isEmpty() && ofNodes.equals(Optional.of(Kind.POSTGRESQL)))) {
            return Optional.of(requireOnlyOptionsOf(Kind.POSTGRESQL, given));
        }
        return given.stream()
                .flatMap(option -> option.equals("--config") ? Stream.of(Kind.CASSANDRA) : Kind.owning(option).stream())
                .reduce((earlier, later) -> later)
                .or(() -> ofNodes);
    }

    private static Kind requireOnlyOptionsOf(Kind store, List<String> given) {
        for (String option : given) {
            if (Kind.owning(option).orElse(store) != store) {
                throw new IllegalArgumentException(
                        option + " does not apply to the store " + store.name().toLowerCase(Locale.ROOT));
            }
        }
        return store;
    }
}
