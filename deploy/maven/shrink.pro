# Takes out of the client's jar what the client never calls, and names of local variables. Only the members of generated classes are renamed, so stack traces stay readable.
-dontoptimize
-forceprocessing
-keep,allowshrinking class !io.millrace.shaded.v1.**,** { *; }
-keepnames class io.millrace.shaded.v1.**
-dontnote
# Optional parts of gRPC, Netty and Guava refer to libraries that are not there.
-dontwarn
# pom.xml extracts these modules.
-libraryjars target/jdk/java.base(!module-info.class)
-libraryjars target/jdk/java.logging(!module-info.class)
-libraryjars target/jdk/java.management(!module-info.class)
-libraryjars target/jdk/java.naming(!module-info.class)
-libraryjars target/jdk/jdk.jfr(!module-info.class)
-libraryjars target/jdk/jdk.unsupported(!module-info.class)

-keepattributes *Annotation*,Signature,InnerClasses,EnclosingMethod,Exceptions,MethodParameters,Record,PermittedSubclasses,NestHost,NestMembers,SourceFile,LineNumberTable

# Ours stays whole: the API, and the types that it shows.
-keep class !io.millrace.shaded.**,io.millrace.** { *; }

# gRPC finds these by name.
-keep class * extends io.millrace.shaded.io.grpc.LoadBalancerProvider { <init>(...); }
-keep class * extends io.millrace.shaded.io.grpc.NameResolverProvider { <init>(...); }

# LZ4 chooses its implementation by name.
-keep class io.millrace.shaded.net.jpountz.** { *; }

# Members are also reached by name: fields through variable handles, field updaters and Unsafe, methods by Netty's utilities and its leak detector.
-keepclassmembers class !io.millrace.shaded.v1.**,** { !static <fields>; }
-keepclassmembers class io.millrace.shaded.io.netty.util.** { *; }
-keepclassmembers class io.millrace.shaded.io.netty.buffer.** { *** touch(...); *** toLeakAwareBuffer(...); *** recordLeakNonRefCountingOperation(...); }

-keepclassmembers enum * { public static **[] values(); public static ** valueOf(java.lang.String); }
