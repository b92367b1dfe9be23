package dev.muster.sharding;

import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.release.RolloutCheck;
import dev.muster.sharding.schema.EntitySchema;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Everything that may travel between entities or be stored by them, by stable wire names: the allow-list. Immutable. */
public final class ProtocolTable {
    private static final int HASH_BYTES = 8;

    private final Map<String, TypeProtocol> types;
    private final List<String> entries;

    private ProtocolTable(Map<String, TypeProtocol> types) {
        this.types = types;
        List<String> lines = new ArrayList<>();
        types.values().forEach(type -> lines.addAll(type.protocolLines()));
        lines.sort(null);
        this.entries = List.copyOf(lines);
    }

    /**
     * The table of these entity types. Makes an instance of each.
     *
     * @throws IllegalArgumentException when a request has no handler, a name is taken twice, or a type cannot be serialized;
     *     the message says what to change
     */
    public static ProtocolTable of(List<EntityType<?>> types) {
        Map<String, TypeProtocol> byName = new LinkedHashMap<>();
        for (EntityType<?> type : types) {
            EntityBehavior probe = instantiate(type);
            TypeProtocol protocol = new TypeProtocol(
                    type.type(), probe.handledRequestTypes(), probe.upcasts(), workflowStepNames(type));
            if (byName.putIfAbsent(protocol.name(), protocol) != null) {
                throw new IllegalArgumentException(
                        "two entity types have the name " + protocol.name() + "; rename one of them with @Wire");
            }
        }
        return new ProtocolTable(byName);
    }

    /** A hash over {@link #entries()}, 16 hexadecimal digits: nodes with the same hash understand each other. */
    public String hash() {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            byte[] hash = digest.digest(String.join("\n", entries).getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(hash, 0, HASH_BYTES);
        } catch (NoSuchAlgorithmException missing) {
            throw new AssertionError("every Java platform has SHA-256", missing);
        }
    }

    /** One line per type on the wire, sorted, for people and diffs. */
    public List<String> entries() {
        return entries;
    }

    /**
     * Fails if a cluster cannot be brought from the release in {@code file} to this one, node by node. For a test of an application, which keeps the
     * file beside its sources:
     *
     * <pre>{@code
     * ProtocolTable.of(List.of(EntityType.of(Cart.class, Cart::new))).requireRollout(Path.of("protocol.txt"));
     * }</pre>
     *
     * <p>Writes the file if there is none. Delete it when a release has been rolled out, so that the next one is compared with that.
     *
     * @throws AssertionError with a sentence for each obstacle, and what to write in Java
     */
    public void requireRollout(Path file) {
        List<String> baseline = readOrCreateBaseline(file);
        assertNoProblems(
                RolloutCheck.findRolloutProblems(baseline, types.values()),
                "this release cannot be rolled out over the release described in " + file);
    }

    /**
     * Fails if the release in {@code file} could not read what this one stores once all members are of it, so that a rollout could not be undone any
     * more. While members of both serve, it always can. Works as {@link #requireRollout} does.
     *
     * @throws AssertionError with a sentence for each obstacle
     */
    public void requireRollback(Path file) {
        List<String> baseline = readOrCreateBaseline(file);
        assertNoProblems(
                RolloutCheck.findRollbackProblems(baseline, types.values()),
                "this release cannot be rolled back to the release described in " + file);
    }

    private static void assertNoProblems(List<String> problems, String heading) {
        if (!problems.isEmpty()) {
            throw new AssertionError(heading + ":\n- " + String.join("\n- ", problems));
        }
    }

    private List<String> readOrCreateBaseline(Path file) {
        try {
            if (Files.notExists(file)) {
                Files.write(file, schemaLines());
            }
            List<String> baseline = Files.readAllLines(file);
            if (EntitySchema.parse(baseline).isEmpty() && !types.isEmpty()) {
                throw new AssertionError(
                        file + " has no protocol; delete it, and the next test run writes the protocol of "
                                + "this release");
            }
            return baseline;
        } catch (IOException unreadable) {
            throw new UncheckedIOException("failed to read or write the protocol file " + file, unreadable);
        }
    }

    private List<String> schemaLines() {
        return types.values().stream()
                .flatMap(type -> type.schema().lines().stream())
                .sorted()
                .toList();
    }

    /** The part of one entity type. */
    TypeProtocol protocolOf(String name) {
        TypeProtocol protocol = types.get(name);
        if (protocol == null) {
            throw new IllegalArgumentException("no entity type has the name [" + name + "]");
        }
        return protocol;
    }

    private static List<String> workflowStepNames(EntityType<?> type) {
        return Workflow.class.isAssignableFrom(type.type())
                ? ((Workflow<?, ?>) type.factory().get()).stepNames()
                : List.of();
    }

    private static EntityBehavior instantiate(EntityType<?> type) {
        try {
            return type.newBehavior();
        } catch (Exception failure) { // Kotlin code throws checked exceptions undeclared
            throw new IllegalArgumentException(
                    "the constructor of " + type.type().getSimpleName() + " failed: " + failure.getMessage(), failure);
        }
    }
}
