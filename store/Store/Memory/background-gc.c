// Corrects two defects of the .NET 10 Native AOT runtime that turn a background garbage collection into a long pause.
// No setting avoids them. Store.csproj passes this file to the linker, whose --wrap option redirects the garbage
// collector's calls to the functions below. Linking fails if a runtime update renames one of the symbols. Delete each
// correction once the runtime includes it. The file uses no headers, so that cross-compiling needs none.

#define SUSPEND_EE "_ZN15GCToEEInterface9SuspendEEE14SUSPEND_REASON"
#define CREATE_THREAD "_ZN15GCToEEInterface12CreateThreadEPFvPvES0_bPKc"

typedef void SuspendEE(int reason);
typedef _Bool CreateThread(void (*start)(void *), void *argument, _Bool is_suspendable, const char *name);

extern SuspendEE runtime_suspend __asm__("__real_" SUSPEND_EE), suspend __asm__("__wrap_" SUSPEND_EE);
extern CreateThread runtime_create_thread __asm__("__real_" CREATE_THREAD);
extern CreateThread create_thread __asm__("__wrap_" CREATE_THREAD);
extern int pending_suspensions __asm__("g_fSuspensionPending");
extern void *background_thread __asm__("_ZN3WKS7gc_heap10bgc_threadE");
extern int sched_yield(void);

// The background collector yields to a gen 0 or gen 1 collection when it sees a pending suspension, but Native AOT
// never announces one. All threads then wait until the whole heap has been marked.
// See https://github.com/dotnet/runtime/issues/132064.
void suspend(int reason)
{
    __atomic_add_fetch(&pending_suspensions, 1, __ATOMIC_SEQ_CST);
    runtime_suspend(reason);
    __atomic_sub_fetch(&pending_suspensions, 1, __ATOMIC_SEQ_CST);
}

// The background collector's thread, which is the only suspendable one, exits after 20 idle seconds. The next gen 2
// collection starts a new thread, and blocks and compacts unless that thread has already registered itself.
// See https://github.com/dotnet/runtime/pull/119383.
_Bool create_thread(void (*start)(void *), void *argument, _Bool is_suspendable, const char *name)
{
    if (!runtime_create_thread(start, argument, is_suspendable, name))
        return 0;
    while (is_suspendable && !__atomic_load_n(&background_thread, __ATOMIC_ACQUIRE))
        sched_yield();
    return 1;
}
