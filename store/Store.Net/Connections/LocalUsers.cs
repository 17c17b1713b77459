using System.Globalization;
using System.Runtime.InteropServices;

namespace Store.Net.Connections;

/// <summary>The users of this host that a member trusts: its own, root, and those that its flags name.</summary>
/// <param name="others">User names or numeric IDs.</param>
/// <param name="isInPod">
/// Whether the member runs in a pod. Root is not trusted there, because <c>kubectl port-forward</c> connects as root.
/// </param>
public sealed partial class LocalUsers(IReadOnlyList<string> others, bool isInPod = false)
{
    const uint Root = 0;

    /// <summary>The member's own user.</summary>
    internal uint Self { get; init; } = GetEffectiveUser();

    /// <summary>Names are resolved each time, because a dynamic user of systemd gets its ID when it starts.</summary>
    public bool Contains(uint? user) =>
        user is { } id && ((id == Root && !isInPod) || id == Self || others.Any(name => IdOf(name) == id));

    static unsafe uint? IdOf(string name)
    {
        const int BufferBytes = 4096;
        if (uint.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
            return id;
        var strings = stackalloc byte[BufferBytes];
        return FindUser(name, out var user, strings, BufferBytes, out var found) == 0 && found != 0 ? user.Id : null;
    }

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetEffectiveUser();

    [LibraryImport("libc", EntryPoint = "getpwnam_r", StringMarshalling = StringMarshalling.Utf8)]
    private static unsafe partial int FindUser(string name, out Passwd user, byte* strings, nuint size, out nint found);

    /// <summary>The <c>struct passwd</c> of 64-bit Linux.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 48)]
    readonly struct Passwd
    {
        [FieldOffset(16)]
        public readonly uint Id;
    }
}
