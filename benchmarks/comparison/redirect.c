// A library for LD_PRELOAD that adds PORT_SHIFT to the port of each connection of a JVM, which then reaches a relay of network.py.
#define _GNU_SOURCE
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int connect(int descriptor, const struct sockaddr *address, socklen_t length) {
    struct sockaddr_in6 shifted; // IPv4 has its port at the same offset.
    if ((address->sa_family != AF_INET && address->sa_family != AF_INET6) || length > sizeof shifted
        || strcmp(program_invocation_short_name, "java") != 0) {
        return syscall(SYS_connect, descriptor, address, length);
    }
    memcpy(&shifted, address, length);
    shifted.sin6_port = htons(ntohs(shifted.sin6_port) + PORT_SHIFT);
    return syscall(SYS_connect, descriptor, &shifted, length);
}
