package dev.muster.entityapi.classfile;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The classes, members and strings to which a class file refers (JVM specification, section 4.4). Java 17 has no API
 * for this.
 *
 * @param classes binary names, without array types
 */
public record ConstantPool(List<String> classes, List<Member> members, List<String> strings) {
    private static final int HEADER_BYTES = 8;

    private static final int UTF8 = 1;
    private static final int INTEGER = 3;
    private static final int FLOAT = 4;
    private static final int LONG = 5;
    private static final int DOUBLE = 6;
    private static final int CLASS = 7;
    private static final int STRING = 8;
    private static final int FIELD = 9;
    private static final int METHOD = 10;
    private static final int INTERFACE_METHOD = 11;
    private static final int NAME_AND_TYPE = 12;
    private static final int METHOD_HANDLE = 15;
    private static final int METHOD_TYPE = 16;
    private static final int DYNAMIC = 17;
    private static final int INVOKE_DYNAMIC = 18;

    /** A field, a method or a constructor, which is named {@code <init>}. */
    public record Member(String owner, String name, String descriptor) {}

    /** Returns the pool of a class, or nothing if its class loader does not expose class files. */
    public static Optional<ConstantPool> of(Class<?> type) throws IOException {
        DataInputStream in = open(type);
        return in == null ? Optional.empty() : Optional.of(read(in, new HashMap<>()));
    }

    static @Nullable DataInputStream open(Class<?> type) throws IOException {
        byte[] file = readFile(type, type.getName());
        return file == null ? null : new DataInputStream(new ByteArrayInputStream(file));
    }

    /** Returns the class file with a binary name, from the loader of another class, or null if it has none. */
    static byte @Nullable [] readFile(Class<?> neighbor, String name) throws IOException {
        try (InputStream file = neighbor.getResourceAsStream("/" + name.replace('.', '/') + ".class")) {
            return file == null ? null : file.readAllBytes();
        }
    }

    /** Reads up to the end of the pool, and adds its texts and the names of its members to a map, by their index. */
    static ConstantPool read(DataInputStream in, Map<Integer, String> names) throws IOException {
        in.skipNBytes(HEADER_BYTES);
        int size = in.readUnsignedShort();
        int[] tags = new int[size];
        int[] first = new int[size];
        int[] second = new int[size];
        String[] texts = new String[size];
        int next = 1;
        while (next < size) {
            int entry = next++;
            tags[entry] = in.readUnsignedByte();
            switch (tags[entry]) {
                case UTF8 -> texts[entry] = in.readUTF();
                case CLASS, STRING, METHOD_TYPE -> first[entry] = in.readUnsignedShort();
                case METHOD_HANDLE -> in.skipNBytes(Byte.BYTES + Short.BYTES);
                case LONG, DOUBLE -> {
                    in.skipNBytes(Long.BYTES);
                    next++; // These occupy two entries.
                }
                case INTEGER, FLOAT, DYNAMIC, INVOKE_DYNAMIC -> in.skipNBytes(Integer.BYTES);
                case FIELD, METHOD, INTERFACE_METHOD, NAME_AND_TYPE -> {
                    first[entry] = in.readUnsignedShort();
                    second[entry] = in.readUnsignedShort();
                }
                default -> throw new IOException("unknown constant pool tag " + tags[entry]);
            }
        }

        List<String> classes = new ArrayList<>();
        List<Member> members = new ArrayList<>();
        List<String> strings = new ArrayList<>();
        for (int entry = 1; entry < size; entry++) {
            switch (tags[entry]) {
                case UTF8 -> names.put(entry, texts[entry]);
                case CLASS -> classes.add(texts[first[entry]].replace('/', '.'));
                case STRING -> strings.add(texts[first[entry]]);
                case FIELD, METHOD, INTERFACE_METHOD -> {
                    String owner = texts[first[first[entry]]].replace('/', '.');
                    int nameAndType = second[entry];
                    names.put(entry, texts[first[nameAndType]]);
                    members.add(new Member(owner, texts[first[nameAndType]], texts[second[nameAndType]]));
                }
                default -> {}
            }
        }
        classes.removeIf(name -> name.startsWith("["));
        return new ConstantPool(List.copyOf(classes), List.copyOf(members), List.copyOf(strings));
    }
}
