package dev.muster.sharding.foundation.codec;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodType;
import java.lang.reflect.RecordComponent;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Tells from its class file (JVMS 4) whether a record is <em>plain</em>: its canonical constructor only assigns the fields, and
 * its accessors only return them. Reflection cannot tell. A record whose file cannot be read is not plain.
 */
final class RecordCode {
    private static final int ILOAD = 0x15;
    private static final int ALOAD = 0x19;
    private static final int ILOAD_0 = 0x1a;
    private static final int ALOAD_0 = 0x2a;
    private static final int ALOAD_3 = 0x2d;
    private static final int IRETURN = 0xac;
    private static final int RETURN = 0xb1;
    private static final int GETFIELD = 0xb4;
    private static final int PUTFIELD = 0xb5;
    private static final int INVOKESPECIAL = 0xb7;

    private static final ClassValue<Boolean> IS_PLAIN = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            try (InputStream file =
                    type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
                return file != null && new RecordCode(file.readAllBytes()).onlyMovesValues(type.getRecordComponents());
            } catch (IOException | RuntimeException unreadable) {
                return false;
            }
        }
    };

    private final DataInputStream in;
    private final String[] texts;

    /** For a field reference, its name-and-type constant; and for that, its name. */
    private final int[] references;

    private final Map<String, ByteBuffer> codeBySignature = new HashMap<>();

    private RecordCode(byte[] file) throws IOException {
        in = new DataInputStream(new ByteArrayInputStream(file));
        in.skipNBytes(8); // The magic number and the version
        texts = new String[in.readUnsignedShort()];
        references = new int[texts.length];
        int index = 1;
        while (index < texts.length) {
            index += readConstant(index);
        }
        in.skipNBytes(6); // The flags, the class and its superclass
        in.skipNBytes(2L * in.readUnsignedShort()); // The interfaces
        readMembers(); // The fields
        readMembers(); // The methods
    }

    static boolean isPlain(Class<?> type) {
        return type.isRecord() && IS_PLAIN.get(type);
    }

    /** Returns the number of entries that the constant occupies. */
    private int readConstant(int index) throws IOException {
        int tag = in.readUnsignedByte();
        switch (tag) {
            case 1 -> texts[index] = in.readUTF();
            case 9 -> references[index] = in.readInt() & 0xffff;
            case 12 -> references[index] = in.readInt() >>> 16;
            case 7, 8, 16, 19, 20 -> in.skipNBytes(2);
            case 15 -> in.skipNBytes(3);
            case 3, 4, 10, 11, 17, 18 -> in.skipNBytes(4);
            case 5, 6 -> in.skipNBytes(8);
            default -> throw new IOException("unknown constant " + tag);
        }
        return tag == 5 || tag == 6 ? 2 : 1;
    }

    private void readMembers() throws IOException {
        for (int members = in.readUnsignedShort(); members > 0; members--) {
            in.skipNBytes(2); // The flags
            String signature = texts[in.readUnsignedShort()] + texts[in.readUnsignedShort()];
            for (int attributes = in.readUnsignedShort(); attributes > 0; attributes--) {
                String name = texts[in.readUnsignedShort()];
                ByteBuffer content = ByteBuffer.wrap(in.readNBytes(in.readInt()));
                if (name.equals("Code")) {
                    codeBySignature.put(signature, content.slice(8, content.getInt(4)));
                }
            }
        }
    }

    private boolean onlyMovesValues(RecordComponent[] components) {
        Class<?>[] types =
                Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
        ByteBuffer constructor = codeOf("<init>", MethodType.methodType(void.class, types));
        if (next(constructor) != ALOAD_0 || next(constructor) != INVOKESPECIAL) {
            return false;
        }
        constructor.getShort();
        int slot = 1;
        for (RecordComponent component : components) {
            ByteBuffer accessor = codeOf(component.getName(), MethodType.methodType(component.getType()));
            if (!(next(constructor) == ALOAD_0
                            && loads(constructor, slot)
                            && accesses(constructor, PUTFIELD, component))
                    || !(next(accessor) == ALOAD_0 && accesses(accessor, GETFIELD, component) && returns(accessor))) {
                return false;
            }
            slot += component.getType() == long.class || component.getType() == double.class ? 2 : 1;
        }
        return returns(constructor);
    }

    private ByteBuffer codeOf(String name, MethodType type) {
        return Objects.requireNonNull(codeBySignature.get(name + type.toMethodDescriptorString()));
    }

    private static boolean loads(ByteBuffer code, int slot) {
        int opcode = next(code);
        return opcode >= ILOAD && opcode <= ALOAD_3 && slot == (opcode <= ALOAD ? next(code) : (opcode - ILOAD_0) % 4);
    }

    private boolean accesses(ByteBuffer code, int opcode, RecordComponent component) {
        return next(code) == opcode && component.getName().equals(texts[references[references[code.getChar()]]]);
    }

    private static boolean returns(ByteBuffer code) {
        int opcode = next(code);
        return opcode >= IRETURN && opcode <= RETURN;
    }

    private static int next(ByteBuffer code) {
        return Byte.toUnsignedInt(code.get());
    }
}
