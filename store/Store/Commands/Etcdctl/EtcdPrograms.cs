using System.CommandLine;
using System.Runtime.InteropServices;
using Store.Node.Versioning;

namespace Store.Commands.Etcdctl;

/// <summary>The image links etcd, etcdctl and etcdutl to this program, which then acts as that one.</summary>
static class EtcdPrograms
{
    /// <summary>Returns the arguments for the named program, or null if this process was not invoked as it.</summary>
    public static string[]? ArgumentsOf(string name, string[] arguments) =>
        Path.GetFileName(Called) == name ? arguments
        // etcd's image has no entrypoint, so those who run it name the program first: docker run IMAGE etcd --name s1
        : arguments is [var first, .. var rest] && (first == name || first == "/usr/local/bin/" + name) ? rest
        : null;

    public static Command VersionCommand(string program)
    {
        var api = string.Join('.', ServerVersion.Etcd.Split('.').Take(2));
        var command = new Command("version", "Print the version of etcd that the store is compatible with.");
        command.SetAction(_ => Console.WriteLine($"{program} version: {ServerVersion.Etcd}\nAPI version: {api}"));
        return command;
    }

    public static async Task<int> RejectAsync(Command program, string message)
    {
        await Console.Error.WriteLineAsync($"{program.Name}: {message}");
        return 1;
    }

    /// <summary>argv[0] as the C library recorded it. .NET reports the target of a link, not its name.</summary>
    static string Called =>
        NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "program_invocation_name", out var name)
            ? Marshal.PtrToStringUTF8(Marshal.ReadIntPtr(name)) ?? ""
            : "";
}
