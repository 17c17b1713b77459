using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Store;
using Store.Commands;
using Store.Commands.Etcdctl;
using Store.Config;
using Store.Protocol;
using Store.Startup;
using Store.Telemetry.Logging;
using Store.Tls;

return await UnhandledErrors.RunAsync(() => RunAsync(args));

static async Task<int> RunAsync(string[] args)
{
    FileModes.RestrictToOwner();
    HttpClient.DefaultProxy = ProxyRules.Read(Environment.GetEnvironmentVariable);

    // .NET cannot use certificates without a home directory, which a dynamic user of systemd may lack.
    if (Environment.GetEnvironmentVariable("HOME") is null or "")
        Environment.SetEnvironmentVariable(
            "HOME",
            Environment.GetFolderPath(
                Environment.SpecialFolder.UserProfile,
                Environment.SpecialFolderOption.DoNotVerify
            )
        );

    // If TERM is set, .NET switches the terminal's cursor key mode at startup and does not restore it.
    Environment.SetEnvironmentVariable("TERM", null);

    // Read standard input directly so that the terminal handles line editing. .NET's own line editor depends on TERM.
    if (!Console.IsInputRedirected)
        Console.SetIn(
            new StreamReader(new FileStream(new SafeFileHandle(0, ownsHandle: false), FileAccess.Read, bufferSize: 0))
        );

    // Log rotation scripts send USR1 and USR2 to every process. etcd ignores these signals, but by default they
    // terminate the process.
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
            Console.WriteLine($"{CommandTree.Usage()}\n{help.Flags}");
            return 0;
        case CommandLine.Print print:
            Console.WriteLine(print.Text);
            return 0;
        case CommandLine.Invalid invalid:
            return await StoreProcess.ExitAsync(new(ExitCode.InvalidConfiguration, invalid.Message));
        default:
            throw new System.Diagnostics.UnreachableException();
    }
}

// Running `store` without arguments starts a member, as it does with etcd. Print a hint, because the user probably
// expected a list of commands.
static string NoArgumentsHint(string dataDirectory)
{
    var path = Path.IsPathRooted(dataDirectory) ? dataDirectory : "./" + dataDirectory;
    var member = Directory.Exists(Path.Combine(dataDirectory, "member"))
        ? $"Starting the member in {path}."
        : $"Starting a new, empty member in {path}.";
    return $"{member} Press Ctrl-C to stop it. Run `store --help` for a list of commands.";
}

static PosixSignalRegistration Ignore(int signal) =>
    PosixSignalRegistration.Create((PosixSignal)signal, static context => context.Cancel = true);
