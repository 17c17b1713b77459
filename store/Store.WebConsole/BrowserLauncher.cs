using System.ComponentModel;
using System.Diagnostics;

namespace Store.WebConsole;

/// <summary>
/// Opens a link in the desktop's browser. Other local users can read the browser's command line, so the link is passed
/// in a private file that redirects to it.
/// </summary>
public sealed class BrowserLauncher : IDisposable
{
    DirectoryInfo? directory;

    public void TryOpen(string link)
    {
        if (FindOpener() is not { } opener)
            return;
        try
        {
            directory = Directory.CreateTempSubdirectory("store-console-");
            var page = Path.Combine(directory.FullName, "console.html");
            File.WriteAllText(page, $"<!doctype html><meta http-equiv=\"refresh\" content=\"0;url={link}\">\n");
            Process.Start(opener, [page]).Dispose();
        }
        catch (Exception exception) when (exception is Win32Exception or IOException or UnauthorizedAccessException)
        {
            // The user can still open the printed link.
        }
    }

    public void Dispose()
    {
        if (directory is { Exists: true })
            directory.Delete(recursive: true);
    }

    /// <summary>
    /// Searches only the absolute directories in PATH, because .NET would also search the current directory.
    /// </summary>
    static string? FindOpener()
    {
        // Without a desktop, xdg-open would use up the link in a text browser.
        if (!OperatingSystem.IsMacOS() && !IsSet("DISPLAY") && !IsSet("WAYLAND_DISPLAY"))
            return null;
        var name = OperatingSystem.IsMacOS() ? "open" : "xdg-open";
        return (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Select(entry => Path.Combine(entry, name))
            .FirstOrDefault(path => Path.IsPathRooted(path) && File.Exists(path));
    }

    static bool IsSet(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 };
}
