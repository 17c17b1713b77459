using System.Runtime.InteropServices;
using Store.Server;

namespace Store;

/// <summary>This program goes by the names of etcd's, too: its image has links with them.</summary>
static class EtcdPrograms
{
    /// <summary>What the program of that name is asked for; null when this process was not called by it.</summary>
    public static string[]? ArgumentsOf(string name, string[] arguments) =>
        Path.GetFileName(Called) == name ? arguments
        // etcd's image has no entrypoint, so those who run it name the program first: docker run IMAGE etcd --name s1
        : arguments is [var first, .. var rest] && (first == name || first == "/usr/local/bin/" + name) ? rest
        : null;

    /// <summary>As `etcdctl version` and `etcdutl version` tell it.</summary>
    public static string VersionOf(string name) =>
        $"{name} version: {ServerVersion.Etcd}\nAPI version: {string.Join('.', ServerVersion.Etcd.Split('.').Take(2))}";

    /// <summary>argv[0] as the C library recorded it. .NET reports the target of a link, not its name.</summary>
    static string Called =>
        NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "program_invocation_name", out var name)
            ? Marshal.PtrToStringUTF8(Marshal.ReadIntPtr(name)) ?? ""
            : "";
}
