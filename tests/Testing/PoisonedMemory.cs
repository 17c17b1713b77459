using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Store.State.Mvcc;

namespace Testing;

/// <summary>Poisons the freed nodes of key indexes in every test and simulation that uses this library.</summary>
static class PoisonedMemory
{
    [ModuleInitializer]
    [SuppressMessage("Usage", "CA2255", Justification = "It must apply to every suite")]
    internal static void Enable() => ProcessIndexes.PoisonFreedMemory();
}
