package dev.muster.postgresql;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The directory of one server, in which its programs run. PostgreSQL and PgBouncer refuse to run as root, so under
 * root the files and the programs belong to the user nobody.
 */
final class ServerDirectory {
    private static final boolean IS_ROOT = "root".equals(System.getProperty("user.name"));
    private static final int NOBODY = 65534;

    private final Path path;
    private final boolean temporary;
    private final List<String> commandPrefix;

    private ServerDirectory(Path path, boolean temporary, List<String> commandPrefix) throws IOException {
        this.commandPrefix = commandPrefix;
        this.path = path.toAbsolutePath();
        this.temporary = temporary;
        assignToServerUser(path);
    }

    static ServerDirectory temporary(String prefix) {
        return temporary(prefix, List.of());
    }

    /** Creates a directory whose programs all run behind {@code commandPrefix}, such as {@code nsenter ...}. */
    static ServerDirectory temporary(String prefix, List<String> commandPrefix) {
        try {
            return new ServerDirectory(Files.createTempDirectory(prefix), true, commandPrefix);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static ServerDirectory at(Path path) {
        ServerDirectory directory;
        try {
            directory = new ServerDirectory(Files.createDirectories(path).toRealPath(), false, List.of());
        } catch (IOException e) {
            throw new UncheckedIOException("Failed to create the server directory " + path, e);
        }
        try {
            directory.run("test", "-w", directory.path.toString());
        } catch (IllegalStateException e) {
            String user = IS_ROOT ? "nobody, because it refuses to run as root" : System.getProperty("user.name");
            throw new IllegalStateException(
                    "PostgreSQL cannot write to " + directory.path + ". It runs as the user " + user
                            + ". Choose a directory whose parents that user can enter.",
                    e);
        }
        return directory;
    }

    boolean isTemporary() {
        return temporary;
    }

    Path resolve(String name) {
        return path.resolve(name);
    }

    /** Returns the content of a file, or an empty string if it does not exist. */
    String read(String name) {
        try {
            return new String(Files.readAllBytes(resolve(name)), UTF_8);
        } catch (NoSuchFileException e) {
            return "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Writes a file that only the server's user can read. */
    void write(String name, String content) {
        Path file = resolve(name);
        try {
            if (!Files.exists(file)) {
                Files.createFile(
                        file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            }
            assignToServerUser(Files.writeString(file, content));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void run(String... command) {
        run(Map.of(), List.of(command));
    }

    /** Runs a program to completion, and returns its output. Throws with that output if the program fails. */
    String run(Map<String, String> environment, List<String> command) {
        ProcessBuilder builder = processBuilder(command).redirectErrorStream(true);
        builder.environment().putAll(environment);
        try {
            Process process = builder.start();
            process.getOutputStream().close();
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            if (process.onExit().join().exitValue() != 0) {
                throw new IllegalStateException(command.get(0) + " failed in " + path + ": " + output);
            }
            return output;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    ProcessBuilder processBuilder(List<String> command) {
        List<String> full = new ArrayList<>(commandPrefix);
        if (IS_ROOT) {
            full.addAll(List.of("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"));
        }
        full.addAll(command);
        ProcessBuilder builder = new ProcessBuilder(full).directory(path.toFile());
        // The developer's own libpq settings must not redirect these programs to another server.
        builder.environment().keySet().removeIf(name -> name.startsWith("PG"));
        builder.environment().put("HOME", path.toString());
        builder.environment().put("LC_ALL", "C");
        return builder;
    }

    void delete() {
        if (!Files.exists(path)) {
            return;
        }
        try (Stream<Path> files = Files.walk(path)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void assignToServerUser(Path file) throws IOException {
        if (IS_ROOT) {
            Files.setAttribute(file, "unix:uid", NOBODY);
        }
    }
}
