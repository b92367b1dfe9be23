package dev.muster.sharding;

import dev.muster.sharding.bridge.EntityTypeAccess;
import dev.muster.sharding.cluster.release.RolloutCheck;
import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.foundation.codec.ProcessType;
import dev.muster.sharding.foundation.codec.TypeProtocol;
import dev.muster.sharding.foundation.schema.EntitySchema;
import dev.muster.sharding.workflow.WorkflowDefinition;
import dev.muster.sharding.workflow.WorkflowType;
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
import org.jspecify.annotations.Nullable;

/**
 * The serialization allow-list of a set of entity types: every request, reply, event and state that they may send or
 * store, under its stable {@linkplain Wire wire name}. A node decodes only the types in its table.
 *
 * <p>Applications use this class in a test that checks whether a new release is compatible with the previous one; see
 * {@link #requireRollout}. Instances are immutable.
 */
public final class ProtocolTable {
    private static final int HASH_BYTES = 8;

    private final Map<String, TypeProtocol> types;
    private final List<String> entries;

    static {
        EntityTypeAccess.install(new EntityTypeAccess() {
            @Override
            public TypeProtocol protocolOf(ProtocolTable table, String typeName) {
                return table.protocolOf(typeName);
            }

            @Override
            public EntityBehavior newBehavior(EntityType<?> type) {
                return type.newBehavior();
            }
        });
    }

    private ProtocolTable(Map<String, TypeProtocol> types) {
        this.types = types;
        List<String> lines = new ArrayList<>();
        types.values().forEach(type -> lines.addAll(type.protocolLines()));
        lines.sort(null);
        this.entries = List.copyOf(lines);
    }

    /**
     * Builds the table of the given entity types. This calls each type's factory to find out which handlers it
     * registers.
     *
     * @throws IllegalArgumentException if a request has no handler, a wire name is used twice, a type cannot be
     *     serialized, or a constructor throws; the message describes what to change
     */
    public static ProtocolTable of(List<EntityType<?>> types) {
        Map<String, TypeProtocol> byName = new LinkedHashMap<>();
        for (EntityType<?> type : types) {
            EntityBehavior probe = instantiate(type);
            TypeProtocol protocol =
                    new TypeProtocol(type.type(), probe.handledRequestTypes(), probe.upcasts(), processOf(type));
            if (byName.putIfAbsent(protocol.name(), protocol) != null) {
                throw new IllegalArgumentException(
                        "two entity types have the name " + protocol.name() + "; rename one of them with @Wire");
            }
        }
        return new ProtocolTable(byName);
    }

    /**
     * Returns a hash of {@link #entries()} as 16 hexadecimal digits. Nodes with the same hash have the same protocol.
     */
    public String hash() {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            byte[] hash = digest.digest(String.join("\n", entries).getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(hash, 0, HASH_BYTES);
        } catch (NoSuchAlgorithmException missing) {
            throw new AssertionError("every Java platform has SHA-256", missing);
        }
    }

    /**
     * Returns a sorted, human-readable description of the protocol with one line for each serialized type, suitable for
     * diffs.
     */
    public List<String> entries() {
        return entries;
    }

    /**
     * Asserts that a cluster can be upgraded node by node from the release described in {@code file} to this one. Call
     * it in a test, and keep the file under version control:
     *
     * <pre>{@code
     * ProtocolTable.of(List.of(EntityType.of(Cart.class, Cart::new))).requireRollout(Path.of("protocol.txt"));
     * }</pre>
     *
     * <p>If the file does not exist, this method writes the current protocol to it. Delete the file after you have
     * rolled out a release, so that the next release is compared with that one.
     *
     * @param file the protocol of the previous release
     * @throws AssertionError if the releases are incompatible; the message lists each problem and how to fix it
     * @throws UncheckedIOException if the file cannot be read or written
     */
    public void requireRollout(Path file) {
        List<String> baseline = readOrCreateBaseline(file);
        assertNoProblems(
                RolloutCheck.findRolloutProblems(baseline, types.values()),
                "this release cannot be rolled out over the release described in " + file);
    }

    /**
     * Asserts that the release described in {@code file} can read everything that this release stores once the rollout
     * is complete, so that a rollback remains possible. While nodes of both releases are running, a rollback is always
     * possible. The file is used as in {@link #requireRollout}.
     *
     * @param file the protocol of the previous release
     * @throws AssertionError if a rollback would be impossible; the message lists each problem
     * @throws UncheckedIOException if the file cannot be read or written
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

    /** Returns the protocol of the entity type with the given wire name. */
    TypeProtocol protocolOf(String name) {
        TypeProtocol protocol = types.get(name);
        if (protocol == null) {
            throw new IllegalArgumentException("no entity type has the name [" + name + "]");
        }
        return protocol;
    }

    private static @Nullable ProcessType processOf(EntityType<?> type) {
        if (!Workflow.class.isAssignableFrom(type.type())) {
            return null;
        }
        WorkflowDefinition<?> definition = ((Workflow<?, ?>) type.factory().get()).definition();
        try {
            definition.validate();
        } catch (IllegalStateException invalid) {
            throw new IllegalArgumentException(invalid.getMessage(), invalid);
        }
        definition.warnAboutDefaults();
        return new WorkflowType(type.type(), definition.stepNames());
    }

    private static EntityBehavior instantiate(EntityType<?> type) {
        try {
            return type.newBehavior();
        } catch (Exception failure) { // Kotlin code can throw checked exceptions without declaring them.
            throw new IllegalArgumentException(
                    "the constructor of " + type.type().getSimpleName() + " failed: " + failure.getMessage(), failure);
        }
    }
}
