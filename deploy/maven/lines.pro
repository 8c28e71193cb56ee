# Removes line numbers, parameter names and throws clauses from generated classes and from libraries other than gRPC, which saves a tenth of the client's jar. Stack traces keep the names of their classes and methods.
-dontshrink
-dontoptimize
-forceprocessing
-dontnote
-dontwarn
-ignorewarnings
-keep class ** { *; }
-keepattributes *Annotation*,Signature,InnerClasses,EnclosingMethod,Record,PermittedSubclasses,NestHost,NestMembers
-libraryjars <java.home>/jmods/java.base.jmod(!**.jar;!module-info.class)
