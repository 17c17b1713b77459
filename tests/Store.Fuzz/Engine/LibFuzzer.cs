using System.Runtime.InteropServices;

namespace Store.Fuzz;

/// <summary>Wraps the libFuzzer functions that the host process exports (see host.c).</summary>
static unsafe class LibFuzzer
{
    static Action<ReadOnlySpan<byte>> test = null!;

    /// <summary>Calls <paramref name="run"/> with mutated inputs until the process exits.</summary>
    public static int Run(Coverage coverage, string[] arguments, Action<ReadOnlySpan<byte>> run)
    {
        test = run;
        var register = (delegate* unmanaged<byte*, byte*, void>)Export("__sanitizer_cov_8bit_counters_init");
        register(coverage.Start, coverage.Start + Coverage.Counters);
        var driver = (delegate* unmanaged<int*, nint**, delegate* unmanaged<byte*, nuint, int>, int>)Export(
            "LLVMFuzzerRunDriver"
        );
        // Disable libFuzzer's own handlers, because .NET converts these signals into exceptions and the watchdog
        // detects hangs.
        string[] all = ["fuzz", "-handle_segv=0", "-handle_bus=0", "-handle_fpe=0", "-timeout=0", .. arguments];
        var count = all.Length;
        fixed (nint* first = all.Select(Marshal.StringToCoTaskMemUTF8).Append(0).ToArray())
        {
            var values = first;
            return driver(&count, &values, &Test);
        }
    }

    /// <summary>
    /// Exits the process without running native destructors, because the threads of an embedded member may still use
    /// the native objects.
    /// </summary>
    public static void Exit(int code) => ((delegate* unmanaged<int, void>)Export("_exit"))(code);

    static nint Export(string name) => NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), name);

    [UnmanagedCallersOnly]
    static int Test(byte* data, nuint size)
    {
        test(new(data, (int)size));
        return 0;
    }
}
