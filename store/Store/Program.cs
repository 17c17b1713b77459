using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Store;
using Store.Commands;
using Store.Commands.Etcdctl;
using Store.Config;
using Store.Protocol;
using Store.Startup;
using Store.Telemetry.Logging;

return await UnhandledErrors.RunAsync(() => RunAsync(args));

static async Task<int> RunAsync(string[] args)
{
    FileModes.RestrictToOwner();

    // With TERM, .NET switches the terminal to other arrow keys when it starts, and does not switch it back.
    Environment.SetEnvironmentVariable("TERM", null);

    // The terminal itself lets people correct a line. .NET does it on its own, with what TERM would have told it.
    if (!Console.IsInputRedirected)
        Console.SetIn(
            new StreamReader(new FileStream(new SafeFileHandle(0, ownsHandle: false), FileAccess.Read, bufferSize: 0))
        );

    // Log rotation scripts send USR1 and USR2 to every process. etcd ignores them; the default is to terminate.
    using var usr1 = Ignore(10);
    using var usr2 = Ignore(12);

    args = EtcdPrograms.ArgumentsOf("etcd", args) ?? args;
    if (EtcdPrograms.ArgumentsOf("etcdctl", args) is { } forEtcdctl)
        return await EtcdctlCommand.RunAsync(forEtcdctl);
    if (EtcdPrograms.ArgumentsOf("etcdutl", args) is { } forEtcdutl)
        return await EtcdutlCommand.RunAsync(forEtcdutl);
    return args switch
    {
        [] or [['-', ..], ..] => await RunMemberAsync(args),
        ["help"] => await RunMemberAsync(["--help"]),
        _ => await RunCommandAsync(args),
    };
}

static Task<int> RunCommandAsync(string[] args)
{
    var root = CommandTree.Create();
    return root.Subcommands.Any(command => command.Name == args[0])
        ? CommandInvoker.RunAsync(CommandInvoker.Parse(root, args))
        : StoreProcess.ExitAsync(new(ExitCode.InvalidConfiguration, CommandTree.Unknown(root, args[0])));
}

static async Task<int> RunMemberAsync(string[] args)
{
    switch (CommandLine.Parse(args, Environment.GetEnvironmentVariable))
    {
        case CommandLine.Serve serve:
            if (args is [] && !Console.IsErrorRedirected)
                Console.Error.WriteLine(NoArgumentsHint(serve.Options.DataDirectory));
            return await StoreProcess.RunAsync(serve.Options);
        case CommandLine.Help help:
            Console.WriteLine($"{CommandTree.Usage(CommandTree.Create())}\n{help.Flags}");
            return 0;
        case CommandLine.Print print:
            Console.WriteLine(print.Text);
            return 0;
        case CommandLine.Wrong wrong:
            return await StoreProcess.ExitAsync(new(ExitCode.InvalidConfiguration, wrong.Message));
        default:
            throw new System.Diagnostics.UnreachableException();
    }
}

// A user who types only `store` probably expects a list of commands. As with etcd, a member starts instead.
static string NoArgumentsHint(string dataDirectory)
{
    var path = Path.IsPathRooted(dataDirectory) ? dataDirectory : "./" + dataDirectory;
    var member = Directory.Exists(Path.Combine(dataDirectory, "member"))
        ? $"The member in {path} starts."
        : $"A new, empty member starts in {path}.";
    return $"{member} Ctrl-C stops it. `store --help` lists the commands.";
}

static PosixSignalRegistration Ignore(int signal) =>
    PosixSignalRegistration.Create((PosixSignal)signal, static context => context.Cancel = true);
