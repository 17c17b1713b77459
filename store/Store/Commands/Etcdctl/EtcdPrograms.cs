using System.CommandLine;
using System.Runtime.InteropServices;
using Store.Node.Versioning;

namespace Store.Commands.Etcdctl;

/// <summary>
/// Lets this executable act as etcd, etcdctl or etcdutl. The container image contains links with those names.
/// </summary>
static class EtcdPrograms
{
    /// <summary>
    /// Returns the arguments for the named program, or <c>null</c> if this process was not invoked under that name.
    /// </summary>
    public static string[]? ArgumentsOf(string name, string[] arguments) =>
        Path.GetFileName(InvocationName) == name ? arguments
        // etcd's image has no entrypoint, so users pass the program name first: docker run IMAGE etcd --name s1
        : arguments is [var first, .. var rest] && (first == name || first == "/usr/local/bin/" + name) ? rest
        : null;

    public static Command VersionCommand(string program)
    {
        var api = string.Join('.', ServerVersion.Etcd.Split('.').Take(2));
        var command = new Command("version", "Print the etcd version that StoreCluster is compatible with.");
        command.SetAction(_ => Console.WriteLine($"{program} version: {ServerVersion.Etcd}\nAPI version: {api}"));
        return command;
    }

    public static async Task<int> RejectAsync(Command program, string message)
    {
        await Console.Error.WriteLineAsync($"{program.Name}: {message}");
        return 1;
    }

    /// <summary>
    /// The value of argv[0] as recorded by the C library. .NET reports the target of a link instead of the link's name.
    /// </summary>
    static string InvocationName =>
        NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "program_invocation_name", out var name)
            ? Marshal.PtrToStringUTF8(Marshal.ReadIntPtr(name)) ?? ""
            : "";
}
