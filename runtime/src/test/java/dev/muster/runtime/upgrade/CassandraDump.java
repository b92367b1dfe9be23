package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.PATIENCE;
import static java.util.stream.Collectors.joining;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.ResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.api.core.type.codec.TypeCodec;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Copies a keyspace to and from a CQL script. Each cell keeps its write time, which decides between it and later writes,
 * and its time to live. Tombstones and Paxos state are not copied, because no query returns them.
 */
final class CassandraDump {
    private static final String KEYSPACE = "${keyspace}";
    private static final String REPLICATION = "{'class': 'SimpleStrategy', 'replication_factor': 1}";

    private CassandraDump() {}

    /** The kind is {@code partition_key}, {@code clustering}, {@code static} or {@code regular}. */
    private record Column(String name, String kind) {
        boolean isKey() {
            return kind.equals("partition_key") || kind.equals("clustering");
        }
    }

    /** Splits a dump, or the schema of a release, into statements. */
    static List<String> statementsOf(String script) {
        return Stream.of(script.replaceAll("(?m)^--.*\n", "").split(";\n", -1))
                .map(String::strip)
                .filter(statement -> !statement.isEmpty())
                .toList();
    }

    static void restore(CqlSession session, String keyspace, List<String> statements) {
        for (String statement : statements) {
            execute(session, statement.replace(KEYSPACE, keyspace).replace("${replication}", REPLICATION));
        }
    }

    /** Returns a script with the {@code CREATE} statements of the given schema, and the rows of all tables. */
    static String dump(CqlSession session, String keyspace, List<String> schema) {
        Set<String> statements = new LinkedHashSet<>(); // Each row of a partition repeats its static cells.
        schema.stream().filter(statement -> statement.startsWith("CREATE")).forEach(statements::add);
        columnsByTable(session, keyspace).forEach((table, columns) -> {
            String selection = columns.stream()
                    .map(column -> column.isKey()
                            ? column.name()
                            : "%1$s, writetime(%1$s) AS %1$s_time, ttl(%1$s) AS %1$s_ttl".formatted(column.name()))
                    .collect(joining(", "));
            for (Row row : execute(session, "SELECT " + selection + " FROM " + keyspace + "." + table)) {
                statements.addAll(insertsOf(table, columns, row));
            }
        });
        return statements.stream().map(statement -> statement + ";\n").collect(joining());
    }

    static ResultSet execute(CqlSession session, String cql) {
        return session.execute(SimpleStatement.newInstance(cql).setTimeout(PATIENCE));
    }

    private static Map<String, List<Column>> columnsByTable(CqlSession session, String keyspace) {
        Map<String, List<Column>> tables = new LinkedHashMap<>();
        for (Row row :
                execute(session, "SELECT * FROM system_schema.columns WHERE keyspace_name = '" + keyspace + "'")) {
            tables.computeIfAbsent(row.getString("table_name"), table -> new ArrayList<>())
                    .add(new Column(row.getString("column_name"), row.getString("kind")));
        }
        tables.values().forEach(columns -> columns.sort(Comparator.comparing(column -> !column.isKey())));
        return tables;
    }

    /** Returns one statement for each group of a row's cells that were written together. */
    private static List<String> insertsOf(String table, List<Column> columns, Row row) {
        List<Column> partitionKey = ofKind(columns, "partition_key");
        List<Column> primaryKey = columns.stream().filter(Column::isKey).toList();
        List<String> inserts = new ArrayList<>();
        groupByWrite(ofKind(columns, "static"), row)
                .forEach((using, cells) -> inserts.add(insertOf(table, partitionKey, cells, row) + using));
        Map<String, List<Column>> writes = groupByWrite(ofKind(columns, "regular"), row);
        writes.forEach((using, cells) -> inserts.add(insertOf(table, primaryKey, cells, row) + using));
        if (writes.isEmpty() && primaryKey.stream().noneMatch(column -> row.isNull(column.name()))) {
            inserts.add(insertOf(table, primaryKey, List.of(), row)); // A key has no write time that can be read.
        }
        return inserts;
    }

    private static List<Column> ofKind(List<Column> columns, String kind) {
        return columns.stream().filter(column -> column.kind().equals(kind)).toList();
    }

    /** Groups the columns that have a value by their {@code USING} clause. */
    private static Map<String, List<Column>> groupByWrite(List<Column> columns, Row row) {
        Map<String, List<Column>> writes = new LinkedHashMap<>();
        for (Column column : columns) {
            if (!row.isNull(column.name())) {
                int ttl = row.getInt(column.name() + "_ttl");
                String using = " USING TIMESTAMP " + row.getLong(column.name() + "_time")
                        + (ttl == 0 ? "" : " AND TTL " + ttl);
                writes.computeIfAbsent(using, clause -> new ArrayList<>()).add(column);
            }
        }
        return writes;
    }

    private static String insertOf(String table, List<Column> key, List<Column> cells, Row row) {
        List<String> names =
                Stream.concat(key.stream(), cells.stream()).map(Column::name).toList();
        String values = names.stream().map(name -> literalOf(row, name)).collect(joining(", "));
        return "INSERT INTO " + KEYSPACE + "." + table + " (" + String.join(", ", names) + ") VALUES (" + values + ")";
    }

    private static String literalOf(Row row, String column) {
        TypeCodec<Object> codec = row.codecRegistry().codecFor(row.getType(column));
        return codec.format(row.getObject(column));
    }
}
