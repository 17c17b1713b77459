// Runs a .NET program in a process that exports libFuzzer: host LIBHOSTFXR DOTNET_ROOT PROGRAM.dll ARGUMENTS...
// Debian builds libFuzzer for static linking into executables only, so .NET cannot load it as a shared library.
#include <dlfcn.h>
#include <stdio.h>

typedef int (*hostfxr_main)(int argc, char **argv, const char *host, const char *root, const char *program);

int main(int argc, char **argv) {
    void *library = argc > 3 ? dlopen(argv[1], RTLD_NOW) : NULL;
    hostfxr_main run = library ? (hostfxr_main)dlsym(library, "hostfxr_main_startupinfo") : NULL;
    if (!run) {
        fprintf(stderr, "cannot load .NET: %s\n", argc > 3 ? dlerror() : "missing arguments");
        return 2;
    }
    return run(argc - 3, argv + 3, argv[3], argv[2], argv[3]);
}
