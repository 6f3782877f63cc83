"""Line charts with logarithmic axes, drawn by gnuplot.  They have no background, and their colours suit light and dark pages."""

import dataclasses
import pathlib
import re
import subprocess
from collections.abc import Sequence

TEXT_COLOUR, GRID_COLOUR = "#7d8590", "#c07d8590"
MARGIN = 1.3  # Beyond the outermost points, as a factor.
Y_TICKS = [digit * 10**power / 10 for power in range(7) for digit in (1, 2, 5)]


@dataclasses.dataclass(frozen=True)
class Line:
    title: str
    colour: str
    is_dashed: bool
    points: Sequence[tuple[float, float, float, float]]  # x, y, and the ends of the interval of y.


def ticks(values: Sequence[float]) -> str:
    return "(" + ", ".join(f'"{value:,g}" {value}' for value in values) + ")"


def script(title: str, x_label: str, y_label: str, lines: Sequence[Line]) -> str:
    xs = sorted({point[0] for line in lines for point in line.points})
    ys = [y for line in lines for point in line.points for y in point[1:]]
    text = f'textcolor rgb "{TEXT_COLOUR}"'
    plots = []
    for line in lines:
        style = f'linecolor rgb "{line.colour}"'
        plots.append(f'"-" using 1:2 with linespoints {style} linewidth 2 dashtype {"(4,3)" if line.is_dashed else 1} '
                     f'pointtype {6 if line.is_dashed else 7} pointsize 0.7 title "{line.title}"')
        plots.append(f'"-" using 1:3:(0):($4-$3) with vectors nohead {style} notitle')
    data = ("".join(f"{x} {y} {low} {high}\n" for x, y, low, high in line.points) + "e\n" for line in lines for _ in range(2))
    return f"""
set terminal svg size 720,400 font "sans-serif,14" noenhanced
set title "{title}" {text} font ",16"
set xlabel "{x_label}" {text}
set ylabel "{y_label}" {text}
set logscale xy
set xrange [{xs[0] / MARGIN}:{xs[-1] * MARGIN}]
set yrange [{min(ys) / MARGIN}:{max(ys) * MARGIN}]
set xtics {ticks(xs)} nomirror scale 0 {text}
set ytics {ticks(Y_TICKS)} nomirror scale 0 {text}
set border 3 linecolor rgb "{TEXT_COLOUR}"
set grid ytics linetype 1 linecolor rgb "{GRID_COLOUR}"
set bmargin 6
set key at screen 0.55,0.01 center bottom vertical maxrows 2 Left reverse samplen 3 textcolor variable
plot {", ".join(plots)}
{"".join(data)}"""


def draw(path: pathlib.Path, title: str, x_label: str, y_label: str, lines: Sequence[Line]) -> None:
    svg = subprocess.run(["gnuplot"], input=script(title, x_label, y_label, lines), stdout=subprocess.PIPE, text=True, check=True).stdout
    svg = re.sub(r"<title>Gnuplot</title>", f"<title>{title}</title>", svg)
    svg = re.sub(r"<title>gnuplot_plot_\d+</title>", "", svg)
    path.write_text(re.sub(r"\s*\n\s*", "\n", svg), encoding="utf-8")
