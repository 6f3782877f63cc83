package muir.suites;

import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.security.ProtectionDomain;
import java.util.Set;
import net.bytebuddy.jar.asm.*;

import static net.bytebuddy.jar.asm.Opcodes.*;

/** Rewrites a few classes of Kafka's servers and test kit, and System.setOut, as they are loaded. It changes no test. */
public final class Agent implements ClassFileTransformer {
    static final String FIELD = "suites$fake";
    private static final String EXTENSION = "muir/suites/ClusterExtension";
    private static final String DISPATCHER = "muir/suites/Dispatcher";
    /** Every constructor and instance method of these calls the Dispatcher. */
    private static final Set<String> REPLACED = Set.of("kafka/server/SharedServer", "kafka/server/BrokerServer",
        "kafka/server/ControllerServer", "org/apache/kafka/common/test/PreboundSocketFactoryManager");
    /** Every static method of these calls the Dispatcher, so that each test has its own state. */
    private static final Set<String> PER_TEST =
        Set.of("org/apache/kafka/common/utils/Exit", "org/apache/kafka/common/utils/internals/Exit");
    /** These are final, and their fakes are subclasses. */
    private static final Set<String> SUBCLASSED =
        Set.of("org/apache/kafka/raft/KafkaRaftClient", "org/apache/kafka/controller/QuorumController");
    /** These choose the metadata.version of a cluster. */
    private static final Set<String> VERSIONED =
        Set.of("org/apache/kafka/server/common/MetadataVersion", "org/apache/kafka/common/test/api/ClusterConfig");

    public static void premain(String options, Instrumentation jvm) throws Exception {
        jvm.addTransformer(new Agent(), true);
        jvm.retransformClasses(System.class);
    }

    @Override
    public byte[] transform(ClassLoader loader, String name, Class<?> again, ProtectionDomain domain, byte[] bytes) {
        if (name == null) return null;
        ClassWriter out = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        ClassVisitor change;
        if (name.equals("java/lang/System")) change = streams(out);
        else if (REPLACED.contains(name) || PER_TEST.contains(name)) change = replaced(out, PER_TEST.contains(name));
        else if (SUBCLASSED.contains(name)) change = withoutFinal(out);
        else if (VERSIONED.contains(name) && Boolean.getBoolean("suites.released.levels")) change = withReleasedVersion(out);
        else if (name.equals("org/apache/kafka/common/test/ClusterInstance")) change = withCheckedTopic(out);
        else return null;
        new ClassReader(bytes).accept(change, 0);
        return out.toByteArray();
    }

    /** By default, tests use the metadata.version of the next release, which Muir does not have. They get the newest released one. */
    private static ClassVisitor withReleasedVersion(ClassVisitor next) {
        return new ClassVisitor(ASM9, next) {
            @Override
            public MethodVisitor visitMethod(int access, String name, String descriptor, String signature, String[] thrown) {
                MethodVisitor m = super.visitMethod(access, name, descriptor, signature, thrown);
                if (!name.equals("latestTesting") && !name.equals("metadataVersion")) return m;
                Type version = Type.getReturnType(descriptor);
                return new MethodVisitor(ASM9, m) {
                    @Override
                    public void visitInsn(int opcode) {
                        if (opcode == ARETURN)
                            visitMethodInsn(INVOKESTATIC, EXTENSION, "released", Type.getMethodDescriptor(version, version), false);
                        super.visitInsn(opcode);
                    }
                };
            }
        };
    }

    /** Passes the argument of waitTopicDeletion through ClusterExtension.deletedTopic. */
    private static ClassVisitor withCheckedTopic(ClassVisitor next) {
        return new ClassVisitor(ASM9, next) {
            @Override
            public MethodVisitor visitMethod(int access, String name, String descriptor, String signature, String[] thrown) {
                MethodVisitor m = super.visitMethod(access, name, descriptor, signature, thrown);
                if (!name.equals("waitTopicDeletion")) return m;
                return new MethodVisitor(ASM9, m) {
                    @Override
                    public void visitCode() {
                        super.visitCode();
                        visitVarInsn(ALOAD, 1);
                        visitMethodInsn(INVOKESTATIC, EXTENSION, "deletedTopic", "(Ljava/lang/String;)Ljava/lang/String;", false);
                        visitVarInsn(ASTORE, 1);
                    }
                };
            }
        };
    }

    private static ClassVisitor withoutFinal(ClassVisitor next) {
        return new ClassVisitor(ASM9, next) {
            @Override
            public void visit(int version, int access, String name, String signature, String parent, String[] interfaces) {
                super.visit(version, access & ~ACC_FINAL, name, signature, parent, interfaces);
            }
        };
    }

    /** Changes setOut and setErr: if the current stream is a Consumer, it receives the new stream and stays in place. */
    private static ClassVisitor streams(ClassVisitor next) {
        return new ClassVisitor(ASM9, next) {
            @Override
            public MethodVisitor visitMethod(int access, String name, String descriptor, String signature, String[] thrown) {
                MethodVisitor m = super.visitMethod(access, name, descriptor, signature, thrown);
                if (!name.equals("setOut") && !name.equals("setErr")) return m;
                return new MethodVisitor(ASM9, m) {
                    @Override
                    public void visitCode() {
                        super.visitCode();
                        String field = name.equals("setOut") ? "out" : "err", consumer = "java/util/function/Consumer";
                        Label usual = new Label();
                        visitFieldInsn(GETSTATIC, "java/lang/System", field, "Ljava/io/PrintStream;");
                        visitTypeInsn(INSTANCEOF, consumer);
                        visitJumpInsn(IFEQ, usual);
                        visitFieldInsn(GETSTATIC, "java/lang/System", field, "Ljava/io/PrintStream;");
                        visitTypeInsn(CHECKCAST, consumer);
                        visitVarInsn(ALOAD, 0);
                        visitMethodInsn(INVOKEINTERFACE, consumer, "accept", "(Ljava/lang/Object;)V", true);
                        visitInsn(RETURN);
                        visitLabel(usual);
                        visitFrame(F_SAME, 0, null, 0, null);
                    }
                };
            }
        };
    }

    private static ClassVisitor replaced(ClassVisitor next, boolean statics) {
        return new ClassVisitor(ASM9, next) {
            private String self;

            @Override
            public void visit(int version, int access, String name, String signature, String parent, String[] interfaces) {
                self = name;
                super.visit(version, access, name, signature, parent, interfaces);
                super.visitField(ACC_PUBLIC, FIELD, "Ljava/lang/Object;", null, null).visitEnd();
            }

            @Override
            public MethodVisitor visitMethod(int access, String name, String descriptor, String signature, String[] thrown) {
                boolean isStatic = (access & ACC_STATIC) != 0;
                if ((access & ACC_PRIVATE) != 0 || name.equals("<clinit>") || isStatic != statics) return null;
                MethodVisitor m = super.visitMethod(access, name, descriptor, signature, thrown);
                m.visitCode();
                if (name.equals("<init>")) {
                    m.visitVarInsn(ALOAD, 0);
                    m.visitMethodInsn(INVOKESPECIAL, "java/lang/Object", "<init>", "()V", false);
                }
                m.visitLdcInsn(Type.getObjectType(self));
                if (isStatic) m.visitInsn(ACONST_NULL);
                else m.visitVarInsn(ALOAD, 0);
                m.visitLdcInsn(name + descriptor);
                Type[] parameters = Type.getArgumentTypes(descriptor);
                m.visitIntInsn(BIPUSH, parameters.length);
                m.visitTypeInsn(ANEWARRAY, "java/lang/Object");
                for (int i = 0, slot = isStatic ? 0 : 1; i < parameters.length; slot += parameters[i++].getSize()) {
                    m.visitInsn(DUP);
                    m.visitIntInsn(BIPUSH, i);
                    m.visitVarInsn(parameters[i].getOpcode(ILOAD), slot);
                    String box = box(parameters[i]);
                    if (box != null) m.visitMethodInsn(INVOKESTATIC, box, "valueOf", "(" + parameters[i] + ")L" + box + ";", false);
                    m.visitInsn(AASTORE);
                }
                m.visitMethodInsn(INVOKESTATIC, DISPATCHER, "call",
                    "(Ljava/lang/Class;Ljava/lang/Object;Ljava/lang/String;[Ljava/lang/Object;)Ljava/lang/Object;", false);
                Type result = Type.getReturnType(descriptor);
                String box = box(result);
                if (result.getSort() == Type.VOID) m.visitInsn(POP);
                else m.visitTypeInsn(CHECKCAST, box != null ? box : result.getInternalName());
                if (box != null) m.visitMethodInsn(INVOKEVIRTUAL, box, result.getClassName() + "Value", "()" + result, false);
                m.visitInsn(result.getOpcode(IRETURN));
                m.visitMaxs(0, 0);
                m.visitEnd();
                return null;
            }
        };
    }

    private static String box(Type t) {
        if (t.getSort() == Type.VOID || t.getSort() >= Type.ARRAY) return null;
        String n = t.getSort() == Type.INT ? "integer" : t.getSort() == Type.CHAR ? "character" : t.getClassName();
        return "java/lang/" + Character.toUpperCase(n.charAt(0)) + n.substring(1);
    }
}
