package dev.muster.entityapi.classfile;

import java.io.DataInputStream;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.RecordComponent;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiPredicate;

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
    private static final int ISTORE = 0x36;
    private static final int ASTORE_3 = 0x4e;
    private static final int IINC = 0x84;
    private static final int IRETURN = 0xac;
    private static final int RETURN = 0xb1;
    private static final int GETFIELD = 0xb4;
    private static final int PUTFIELD = 0xb5;
    private static final int INVOKESPECIAL = 0xb7;

    private static final ClassValue<Boolean> IS_PLAIN = newCheck(RecordCode::onlyMovesValues);
    private static final ClassValue<Boolean> KEEPS_ARGUMENTS = newCheck(RecordCode::assignsArguments);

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

    /** Returns whether the canonical constructor of a record at most validates its arguments. In doubt, it does not. */
    public static boolean keepsArguments(Class<?> record) {
        return KEEPS_ARGUMENTS.get(record);
    }

    private static ClassValue<Boolean> newCheck(BiPredicate<RecordCode, RecordComponent[]> check) {
        return new ClassValue<>() {
            @Override
            protected Boolean computeValue(Class<?> type) {
                try (DataInputStream file = ConstantPool.open(type)) {
                    return file != null && check.test(new RecordCode(file), type.getRecordComponents());
                } catch (IOException | RuntimeException unreadable) {
                    return false;
                }
            }
        };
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
        ByteBuffer constructor = constructorOf(components);
        if (next(constructor) != ALOAD_0 || next(constructor) != INVOKESPECIAL) {
            return false;
        }
        constructor.getShort();
        return onlyAssigns(constructor, components)
                && Arrays.stream(components).allMatch(component -> {
                    ByteBuffer accessor = codeOf(component.getName(), MethodType.methodType(component.getType()));
                    return next(accessor) == ALOAD_0 && accesses(accessor, GETFIELD, component) && returns(accessor);
                });
    }

    /** Tests that no variable is written before the assignments. An operand that looks like a write counts as one. */
    private boolean assignsArguments(RecordComponent[] components) {
        ByteBuffer constructor = constructorOf(components);
        while (!onlyAssigns(constructor.slice(), components)) {
            int opcode = next(constructor);
            if ((opcode >= ISTORE && opcode <= ASTORE_3) || opcode == IINC || opcode == PUTFIELD) {
                return false;
            }
        }
        return true;
    }

    private boolean onlyAssigns(ByteBuffer code, RecordComponent[] components) {
        int slot = 1;
        for (RecordComponent component : components) {
            if (!(next(code) == ALOAD_0 && loads(code, slot) && accesses(code, PUTFIELD, component))) {
                return false;
            }
            slot += component.getType() == long.class || component.getType() == double.class ? 2 : 1;
        }
        return returns(code);
    }

    private ByteBuffer constructorOf(RecordComponent[] components) {
        Class<?>[] types =
                Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
        return codeOf("<init>", MethodType.methodType(void.class, types));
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
