using System.Numerics;
using System.Runtime.InteropServices;
using SharpFuzz.Common;

namespace Store.Fuzz;

/// <summary>Owns SharpFuzz's edge counters and tracks which edges any input has reached.</summary>
sealed unsafe class Coverage
{
    public const int Counters = 1 << 16;

    /// <summary>
    /// The third-party libraries that parse untrusted input. They are instrumented along with the store's assemblies.
    /// </summary>
    static readonly string[] Libraries = ["Google.Protobuf.dll", "YamlDotNet.dll"];

    readonly byte[] reached = new byte[Counters];

    public Coverage() => Trace.SharedMem = Start;

    public byte* Start { get; } = (byte*)NativeMemory.AllocZeroed(Counters);

    public int Edges => Counters - reached.AsSpan().Count((byte)0);

    public static void Instrument(string directory)
    {
        foreach (var path in Directory.GetFiles(directory, "*.dll").Where(IsInstrumented))
        {
            _ = SharpFuzz.Fuzzer.Instrument(path, _ => true, SharpFuzz.Options.Value);
            // Instrumentation invalidates the debug symbols.
            File.Delete(Path.ChangeExtension(path, "pdb"));
        }
    }

    /// <summary>
    /// Records the edges that the last input reached. Call this method after each input, because libFuzzer clears the
    /// counters before the next input.
    /// </summary>
    public void Accumulate()
    {
        Trace.PrevLocation = 0;
        for (var at = 0; at < Counters; at += Vector<byte>.Count)
            (Vector.Load(Start + at) | new Vector<byte>(reached, at)).CopyTo(reached, at);
    }

    static bool IsInstrumented(string path) =>
        Path.GetFileName(path) is var name
        && name != "Store.Fuzz.dll"
        && (name.StartsWith("Store.", StringComparison.OrdinalIgnoreCase) || Libraries.Contains(name));
}
