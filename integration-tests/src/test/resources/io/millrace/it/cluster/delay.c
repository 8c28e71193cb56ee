// Usage: delay DEVICE MILLIS. Creates a tun device, and sends each packet that is routed to it through eth0 that much later.
// It prints a line when the device exists, and exits when its standard input is closed. The device's routes end with it.
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { CAPACITY = 8192, MTU = 1500 };

static struct packet {
    long due_millis;
    ssize_t length;
    union {
        struct iphdr header;
        char bytes[MTU];
    };
} queue[CAPACITY];

static long now_millis(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static int checked(int result, const char *what) {
    if (result < 0) {
        perror(what);
        exit(1);
    }
    return result;
}

int main(int count, char **arguments) {
    if (count != 3) {
        return 2;
    }
    long delay_millis = atol(arguments[2]);
    struct ifreq device = {.ifr_flags = IFF_TUN | IFF_NO_PI};
    strncpy(device.ifr_name, arguments[1], IFNAMSIZ - 1);
    int in = checked(open("/dev/net/tun", O_RDWR | O_NONBLOCK), "/dev/net/tun");
    checked(ioctl(in, TUNSETIFF, &device), arguments[1]);
    int out = checked(socket(AF_INET, SOCK_RAW, IPPROTO_RAW), "raw socket");
    checked(setsockopt(out, SOL_SOCKET, SO_BINDTODEVICE, "eth0", sizeof "eth0"), "eth0");
    puts("ready");
    fflush(stdout);

    for (unsigned long head = 0, tail = 0;;) {
        long now = now_millis();
        for (; head != tail && queue[head % CAPACITY].due_millis <= now; head++) {
            struct packet *packet = &queue[head % CAPACITY];
            struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr = {packet->header.daddr}};
            // A packet that cannot be sent is lost, as on any network.
            sendto(out, packet->bytes, packet->length, MSG_DONTWAIT, (struct sockaddr *)&to, sizeof to);
        }
        struct pollfd sources[] = {{STDIN_FILENO, POLLIN, 0}, {in, tail - head < CAPACITY ? POLLIN : 0, 0}};
        poll(sources, 2, head == tail ? -1 : (int)(queue[head % CAPACITY].due_millis - now));
        if (sources[0].revents) {
            return 0;
        }
        while (tail - head < CAPACITY) {
            struct packet *packet = &queue[tail % CAPACITY];
            packet->length = read(in, packet->bytes, MTU);
            if (packet->length <= 0) {
                break;
            }
            packet->due_millis = now_millis() + delay_millis + 1;
            tail += packet->header.version == IPVERSION;
        }
    }
}
