package dev.muster.sharding.pekko;

import dev.muster.entityapi.classfile.ConstantPool;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Collects what compiled classes need from a library and do not find on the class path. The JVM would report a missing
 * member only when it is first used, which may be during a failover, and never reports an override that has lost its
 * effect. The requirements are read from the class files, so there is no list to maintain. No class is initialized.
 */
final class LinkageCheck {
    private final ClassLoader loader;
    private final String libraryPackage;
    private final Set<String> missing = new TreeSet<>();

    private interface Inspection {
        void run(Class<?> type) throws IOException;
    }

    LinkageCheck(ClassLoader loader, String libraryPackage) {
        this.loader = loader;
        this.libraryPackage = libraryPackage;
    }

    /** Returns a description of each missing item, in alphabetical order. */
    List<String> missing() {
        return List.copyOf(missing);
    }

    /** Requires all classes and members of the library that a class and its nested classes use or inherit. */
    void requireReferencesOf(String className) {
        inspect(className, host -> {
            for (Class<?> type : host.getNestMembers()) {
                ConstantPool.of(type).ifPresent(pool -> requireReferences(type.getName(), pool));
                requireImplementations(type);
            }
        });
    }

    /** Requires that each public method of a class still overrides a method of its superclass. */
    void requireOverridesOf(String className) {
        inspect(className, type -> {
            for (Method method : type.getDeclaredMethods()) {
                if (Modifier.isPublic(method.getModifiers()) && !method.isSynthetic()) {
                    requireMember(type.getSuperclass().getName(), method.getName(), descriptorOf(method));
                }
            }
        });
    }

    void requireClass(String className) {
        inspect(className, type -> {});
    }

    /** Requires a member that is accessed by reflection, and so may be private. */
    void requireDeclaredMethod(String className, String name) {
        inspect(className, type -> {
            if (Arrays.stream(type.getDeclaredMethods())
                    .noneMatch(method -> method.getName().equals(name) && method.getParameterCount() == 0)) {
                missing.add(className + "." + name);
            }
        });
    }

    /** Requires that a class has a string literal which contains {@code text}, such as the name of a child actor. */
    void requireLiteral(String className, String text) {
        inspect(
                className,
                type -> ConstantPool.of(type).ifPresent(pool -> {
                    if (pool.strings().stream().noneMatch(literal -> literal.contains(text))) {
                        missing.add("the name \"" + text + "\" in " + className);
                    }
                }));
    }

    private void requireReferences(String className, ConstantPool pool) {
        pool.classes().stream().filter(name -> name.startsWith(libraryPackage)).forEach(this::requireClass);
        for (ConstantPool.Member member : pool.members()) {
            // A reference to an inherited member names the subclass as its owner.
            if (member.owner().startsWith(libraryPackage) || member.owner().equals(className)) {
                requireMember(member.owner(), member.name(), member.descriptor());
            }
        }
    }

    private void requireImplementations(Class<?> type) {
        if (!Modifier.isAbstract(type.getModifiers())) {
            for (Method method : type.getMethods()) {
                if (Modifier.isAbstract(method.getModifiers())) {
                    missing.add("an implementation of " + method.getName() + " in " + type.getName());
                }
            }
        }
    }

    private void requireMember(String owner, String name, String descriptor) {
        inspect(owner, type -> {
            if (!hasMember(type, name, descriptor)) {
                missing.add(owner + "." + name);
            }
        });
    }

    /** A member of the library counts only if it is public, as Scala compiles all that are not strictly private. */
    private boolean hasMember(Class<?> type, String name, String descriptor) {
        boolean isOwn = !type.getName().startsWith(libraryPackage);
        if (name.equals("<init>")) {
            Constructor<?>[] constructors = isOwn ? type.getDeclaredConstructors() : type.getConstructors();
            return Arrays.stream(constructors)
                    .anyMatch(found ->
                            descriptorOf(void.class, found.getParameterTypes()).equals(descriptor));
        }
        if (descriptor.startsWith("(")) {
            return contains(type.getMethods(), name, descriptor)
                    || (isOwn && contains(type.getDeclaredMethods(), name, descriptor));
        }
        return contains(type.getFields(), name, descriptor)
                || (isOwn && contains(type.getDeclaredFields(), name, descriptor));
    }

    private static boolean contains(Method[] methods, String name, String descriptor) {
        return Arrays.stream(methods)
                .anyMatch(method ->
                        method.getName().equals(name) && descriptorOf(method).equals(descriptor));
    }

    private static boolean contains(Field[] fields, String name, String descriptor) {
        return Arrays.stream(fields)
                .anyMatch(field -> field.getName().equals(name)
                        && field.getType().descriptorString().equals(descriptor));
    }

    private static String descriptorOf(Method method) {
        return descriptorOf(method.getReturnType(), method.getParameterTypes());
    }

    private static String descriptorOf(Class<?> result, Class<?>[] parameters) {
        return MethodType.methodType(result, parameters).toMethodDescriptorString();
    }

    private void inspect(String className, Inspection inspection) {
        try {
            inspection.run(Class.forName(className, false, loader));
        } catch (ClassNotFoundException e) {
            missing.add(className);
        } catch (IOException | LinkageError e) {
            missing.add("what " + className + " needs (" + e + ")");
        }
    }
}
