# Removes line numbers and other metadata from generated classes and from libraries other than gRPC, which saves a seventh of the client's jar. Stack traces keep the names of their classes and methods.
-dontshrink
-dontoptimize
-forceprocessing
-dontnote
-dontwarn
-ignorewarnings
-keep class ** { *; }
# pom.xml adds the attributes that reflection needs, for the libraries that use it.
-keepattributes Record,PermittedSubclasses,NestHost,NestMembers
-libraryjars target/jdk/java.base(!module-info.class)
