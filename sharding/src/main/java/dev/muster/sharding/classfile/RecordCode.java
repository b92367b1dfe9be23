package dev.muster.sharding.classfile;

import java.io.DataInputStream;
import java.io.IOException;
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
public final class RecordCode {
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
            try (DataInputStream file = ConstantPool.open(type)) {
                return file != null && new RecordCode(file).onlyMovesValues(type.getRecordComponents());
            } catch (IOException | RuntimeException unreadable) {
                return false;
            }
        }
    };

    private final DataInputStream in;
    private final Map<Integer, String> names = new HashMap<>();

    private final Map<String, ByteBuffer> codeBySignature = new HashMap<>();

    private RecordCode(DataInputStream in) throws IOException {
        this.in = in;
        ConstantPool.read(in, names);
        in.skipNBytes(6); // The flags, the class and its superclass
        in.skipNBytes(2L * in.readUnsignedShort()); // The interfaces
        readMembers(); // The fields
        readMembers(); // The methods
    }

    public static boolean isPlain(Class<?> type) {
        return type.isRecord() && IS_PLAIN.get(type);
    }

    private void readMembers() throws IOException {
        for (int members = in.readUnsignedShort(); members > 0; members--) {
            in.skipNBytes(2); // The flags
            String signature = names.get(in.readUnsignedShort()) + names.get(in.readUnsignedShort());
            for (int attributes = in.readUnsignedShort(); attributes > 0; attributes--) {
                String name = Objects.requireNonNull(names.get(in.readUnsignedShort()));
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
        return next(code) == opcode && component.getName().equals(names.get((int) code.getChar()));
    }

    private static boolean returns(ByteBuffer code) {
        int opcode = next(code);
        return opcode >= IRETURN && opcode <= RETURN;
    }

    private static int next(ByteBuffer code) {
        return Byte.toUnsignedInt(code.get());
    }
}
