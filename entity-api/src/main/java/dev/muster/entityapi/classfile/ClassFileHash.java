package dev.muster.entityapi.classfile;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeSet;

/**
 * Hashes the class file of a class together with those of its nested classes at any depth, including local and
 * anonymous ones. The files come from the class loader, so the hash does not depend on how they are packaged.
 */
public final class ClassFileHash {
    private static final ClassValue<OptionalLong> HASHES = new ClassValue<>() {
        @Override
        protected OptionalLong computeValue(Class<?> type) {
            try {
                return hash(type);
            } catch (IOException | RuntimeException unreadable) {
                return OptionalLong.empty();
            }
        }
    };

    private ClassFileHash() {}

    /** Returns the hash, or nothing if the class loader does not expose the class file. */
    public static OptionalLong of(Class<?> type) {
        return HASHES.get(type);
    }

    /** The name of a class sorts before those of its nested classes, so one walk in that order reaches them all. */
    private static OptionalLong hash(Class<?> type) throws IOException {
        MessageDigest digest = newDigest();
        NavigableSet<String> names = new TreeSet<>();
        for (String name = type.getName(); name != null; name = names.higher(name)) {
            byte[] file = ConstantPool.readFile(type, name);
            if (file != null) {
                digest.update(file);
                ConstantPool.read(new DataInputStream(new ByteArrayInputStream(file)), new HashMap<>())
                        .classes()
                        .stream()
                        .filter(other -> other.startsWith(type.getName() + "$"))
                        .forEach(names::add);
            } else if (name.equals(type.getName())) { // A shrinker may have removed a nested class that is not used.
                return OptionalLong.empty();
            }
        }
        return OptionalLong.of(ByteBuffer.wrap(digest.digest()).getLong());
    }

    private static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException missing) {
            throw new AssertionError("every JDK has SHA-256", missing);
        }
    }
}
