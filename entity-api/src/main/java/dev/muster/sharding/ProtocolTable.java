package dev.muster.sharding;

import dev.muster.entityapi.spi.Protocols;
import dev.muster.membership.marker.Internal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/**
 * The serialization allow-list of a set of entity types: every request, reply, event and state that they may send or
 * store, under its stable {@linkplain Wire wire name}. A node decodes only the types in its table.
 *
 * <p>Applications use this class in a test that checks whether a new release is compatible with the previous one; see
 * {@link #requireRollout}. Instances are immutable.
 */
public final class ProtocolTable {
    private static final int HASH_BYTES = 8;

    private final Protocols types;
    private final List<String> entries;

    private ProtocolTable(Protocols types) {
        this.types = types;
        this.entries = types.protocolLines();
    }

    /**
     * Builds the table of the given entity types. This calls each type's factory to find out which handlers it
     * registers.
     *
     * @throws IllegalArgumentException if a request has no handler, a wire name is used twice, a type cannot be
     *     serialized, or a constructor throws; the message describes what to change
     */
    public static ProtocolTable of(List<EntityType<?>> types) {
        return new ProtocolTable(Wiring.hosts().describe(types));
    }

    /**
     * Returns a hash of {@link #entries()} as 16 hexadecimal digits. Nodes with the same hash have the same protocol.
     */
    @Internal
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
    @Internal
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
                types.findRolloutProblems(baseline),
                "this release cannot be rolled out over the release described in " + file);
    }

    /**
     * Asserts that the release described in {@code file} can read everything that this release stores once the rollout
     * is complete, so that a rollback remains possible. While nodes
     * of both releases are running, a rollback is always possible. The file is used as in {@link #requireRollout}.
     *
     * @param file the protocol of the previous release
     * @throws AssertionError if a rollback would be impossible; the message lists each problem
     * @throws UncheckedIOException if the file cannot be read or written
     */
    public void requireRollback(Path file) {
        List<String> baseline = readOrCreateBaseline(file);
        assertNoProblems(
                types.findRollbackProblems(baseline),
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
                Files.write(file, types.schemaLines());
            }
            List<String> baseline = Files.readAllLines(file);
            if (types.lacksBaseline(baseline)) {
                throw new AssertionError(
                        file + " has no protocol; delete it, and the next test run writes the protocol of "
                                + "this release");
            }
            return baseline;
        } catch (IOException unreadable) {
            throw new UncheckedIOException("failed to read or write the protocol file " + file, unreadable);
        }
    }

    Protocols types() {
        return types;
    }
}
