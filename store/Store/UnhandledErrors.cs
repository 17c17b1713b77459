using Store.Node;
using Store.Node.Bootstrap;
using Store.Protocol;
using Store.Startup;

namespace Store;

/// <summary>
/// Converts any exception that a command does not handle into a one-line message on standard error and an exit code.
/// </summary>
static class UnhandledErrors
{
    const string StackTraceVariable = "STORE_STACK_TRACE";

    /// <summary>
    /// Runs the program and returns its exit code. Unhandled exceptions on other threads terminate the process in the
    /// same way.
    /// </summary>
    public static async Task<int> RunAsync(Func<Task<int>> program)
    {
        AppDomain.CurrentDomain.UnhandledException += static (_, unhandled) =>
            Environment.Exit(ReportAsync((Exception)unhandled.ExceptionObject).GetAwaiter().GetResult());
        try
        {
            return await program();
        }
        catch (Exception exception)
        {
            return await ReportAsync(exception);
        }
    }

    static Task<int> ReportAsync(Exception exception)
    {
        var cause = exception;
        while (cause is TypeInitializationException or AggregateException && cause.InnerException is { } inner)
            cause = inner;
        if (cause is System.Security.Cryptography.CryptographicException && !File.Exists("/dev/urandom"))
            cause = new IOException("this command requires /dev/urandom; in a chroot, run: mount --bind /dev ROOT/dev");
        if (cause is OutOfMemoryException)
            cause = MemoryShortage.OfProcess(Allocators.Budget);
        var code = NodeExit.CodeOf(cause);
        var end =
            code != ExitCode.Failure || cause is BootException or Storage.StorageException
                ? new NodeExit(code, cause.Message)
                : new(ExitCode.InternalError, Describe(cause));
        var line = end.Message.ReplaceLineEndings(" ");
        var wantsTrace = Environment.GetEnvironmentVariable(StackTraceVariable) is { Length: > 0 };
        return StoreProcess.ExitAsync(end with { Message = wantsTrace ? $"{line}\n{exception}" : line });
    }

    static string Describe(Exception bug)
    {
        var origin = bug
            .StackTrace?.Split('\n')
            .FirstOrDefault(frame => frame.Contains(" Store.", StringComparison.Ordinal));
        return $"internal error: {bug.GetType().Name}: {bug.Message} ({origin?.Trim() ?? "origin unknown"}); please"
            + $" report this bug and include the output of a run with {StackTraceVariable}=1";
    }
}
