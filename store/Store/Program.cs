using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Store;
using Store.Protocol;
using Store.Server;
using Store.Storage;

return await UnhandledErrors.RunAsync(() => RunAsync(args));

static async Task<int> RunAsync(string[] args)
{
    FileModes.KeepFromOthers();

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
    if (EtcdPrograms.ArgumentsOf(EtcdctlCommand.Name, args) is { } forEtcdctl)
        return await EtcdctlCommand.RunAsync(forEtcdctl, Console.Out, Console.Error);
    if (EtcdPrograms.ArgumentsOf(EtcdutlCommand.Name, args) is { } forEtcdutl)
        return EtcdutlCommand.Run(forEtcdutl, Console.Out, Console.Error);
    if (args is ["snapshot", .. var rest])
        return SnapshotCommand.Run(rest, Console.Out, Console.Error);
    if (args is ["agent", .. var ofAgent])
        return await AgentCommand.RunAsync(ofAgent);
    if (args is ["debug", .. var ofDebug])
        return await DebugCommand.RunAsync(ofDebug);
    if (args is ["inspect", .. var ofInspect])
        return InspectCommand.Run(ofInspect, Console.Out, Console.Error);
    if (args is ["history" or "diff" or "show" or "restore" or "revert", ..])
        return await HistoryCommand.RunAsync(args, Console.In, Console.Out, Console.Error);
    if (args is ["recover", .. var ofRecover])
        return RecoverCommand.Run(ofRecover, Console.In, Console.Out, Console.Error);
    if (args is ["salvage", .. var ofSalvage])
        return SalvageCommand.Run(ofSalvage, Console.Out, Console.Error);
    if (args is ["migrate", .. var ofMigrate])
        return await MigrateCommand.RunAsync(ofMigrate);

    switch (CommandLine.Parse(args, Environment.GetEnvironmentVariable))
    {
        case CommandLine.Serve serve:
            // Who types the bare name wants to see what there is, and gets a member, as from etcd.
            if (args is [] && !Console.IsErrorRedirected)
                Console.Error.WriteLine(TypedAlone.Answer(serve.Options.DataDirectory));
            return await StoreProcess.RunAsync(serve.Options);
        case CommandLine.Print print:
            Console.WriteLine(print.Text);
            return 0;
        case CommandLine.Wrong wrong:
            return await StoreProcess.ExitAsync(new(ExitCode.InvalidConfiguration, wrong.Message));
        default:
            throw new System.Diagnostics.UnreachableException();
    }
}

static PosixSignalRegistration Ignore(int signal) =>
    PosixSignalRegistration.Create((PosixSignal)signal, static context => context.Cancel = true);
