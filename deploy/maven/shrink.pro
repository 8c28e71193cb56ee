# Takes out of the client's jar what the client never calls, and names of local variables. Only the members of generated classes are renamed, so stack traces stay readable.
-dontoptimize
-forceprocessing
-keep,allowshrinking class !io.millrace.shaded.v1.**,** { *; }
-keepnames class io.millrace.shaded.v1.**
-dontnote
# Optional parts of gRPC, Netty and Guava refer to libraries that are not there.
-dontwarn
-libraryjars <java.home>/jmods/java.base.jmod(!**.jar;!module-info.class)
-libraryjars <java.home>/jmods/java.logging.jmod(!**.jar;!module-info.class)
-libraryjars <java.home>/jmods/java.management.jmod(!**.jar;!module-info.class)
-libraryjars <java.home>/jmods/java.naming.jmod(!**.jar;!module-info.class)
-libraryjars <java.home>/jmods/jdk.jfr.jmod(!**.jar;!module-info.class)
-libraryjars <java.home>/jmods/jdk.unsupported.jmod(!**.jar;!module-info.class)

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
