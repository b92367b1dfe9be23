package dev.muster.sharding.classfile;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Hashes the class files of some classes, and those of the application's classes to which they refer, directly or not.
 * A class is the application's if its package begins like that of a given class, as {@code com.acme.util} and
 * {@code com.acme.shop} do. The hash also changes for edits that have no effect.
 */
public final class CodeDigest {
    private static final Pattern MUSTER =
            Pattern.compile("dev\\.muster\\.(runtime|sharding|crdt|membership|persistence)\\..*");

    private CodeDigest() {}

    /** Returns the SHA-256 hash. A lambda stands for the class that contains it, and the JDK's classes are ignored. */
    public static byte[] of(List<Class<?>> roots) {
        List<Class<?>> own =
                roots.stream().filter(root -> root.getClassLoader() != null).toList();
        Set<String> domains = own.stream().map(root -> domainOf(root.getName())).collect(Collectors.toSet());
        Set<String> visited = new HashSet<>();
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            for (Class<?> root : own) {
                Queue<String> names = new ArrayDeque<>(List.of(root.getName().split("\\$\\$Lambda", 2)[0]));
                while (!names.isEmpty()) {
                    String name = names.remove();
                    if (visited.add(name)) {
                        addClassFile(root.getClassLoader(), name, digest).stream()
                                .filter(next -> domains.contains(domainOf(next)))
                                .filter(next -> !MUSTER.matcher(next).matches())
                                .forEach(names::add);
                    }
                }
            }
            return digest.digest();
        } catch (IOException unreadable) {
            throw new UncheckedIOException("Failed to read the class files of " + roots, unreadable);
        } catch (NoSuchAlgorithmException impossible) {
            throw new AssertionError(impossible);
        }
    }

    /** Returns the classes to which it refers. A generated class has no file. */
    private static List<String> addClassFile(ClassLoader loader, String name, MessageDigest digest) throws IOException {
        try (InputStream file = loader.getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (file == null) {
                return List.of();
            }
            byte[] bytes = file.readAllBytes();
            digest.update(bytes);
            return ConstantPool.read(new DataInputStream(new ByteArrayInputStream(bytes)), new HashMap<>())
                    .classes();
        }
    }

    /** Returns the first two names of a package, or only the first if that is no top-level domain. */
    private static String domainOf(String className) {
        String[] names = className.split("\\.", 3);
        if (names.length == 1) {
            return "";
        }
        return names.length == 3 && names[0].length() <= 3 ? names[0] + "." + names[1] : names[0];
    }
}
