// Turns ```mermaid fences into drawings. Mermaid is large, so only pages with a drawing load it.
(function () {
  "use strict";

  const LIGHT = { background: "#ffffff", primaryColor: "#edf0fd", secondaryColor: "#ffffff", tertiaryColor: "#f7f7f9" };
  const DARK = { background: "#0b0c0f", primaryColor: "#20284a", secondaryColor: "#16181d", tertiaryColor: "#16181d" };
  const library = new URL("vendor/mermaid.js", document.currentScript.src);
  const drawings = [...document.querySelectorAll("pre.drawing")].map((element) => ({ element, text: element.textContent }));
  let count = 0;

  async function drawAll() {
    const isDark = document.body.dataset.mdColorScheme === "slate";
    const text = isDark ? "#e2e4e9" : "#222222";
    mermaid.initialize({
      startOnLoad: false,
      securityLevel: "strict",
      theme: "base",
      themeVariables: {
        ...(isDark ? DARK : LIGHT),
        darkMode: isDark,
        primaryBorderColor: "#4f6bed",
        actorLineColor: "#4f6bed55",
        primaryTextColor: text,
        nodeTextColor: text,
        titleColor: text,
        xyChart: { plotColorPalette: "#4f6bed" },
      },
      fontFamily: getComputedStyle(document.body).fontFamily,
      sequence: { mirrorActors: false, wrap: true, width: 130, actorMargin: 40, diagramMarginX: 10 },
    });
    for (const drawing of drawings) {
      const figure = document.createElement("figure");
      figure.className = "drawing";
      figure.innerHTML = (await mermaid.render(`drawing-${count++}`, drawing.text)).svg;
      const svg = figure.firstElementChild;
      svg.style.minWidth = `${0.7 * svg.viewBox.baseVal.width}px`;  // Smaller labels are hard to read.
      drawing.element.replaceWith(figure);
      drawing.element = figure;
    }
  }

  if (drawings.length === 0) return;
  const script = document.createElement("script");
  script.src = library;
  script.onload = () => {
    let drawn = drawAll();
    const observer = new MutationObserver(() => (drawn = drawn.then(drawAll)));
    observer.observe(document.body, { attributeFilter: ["data-md-color-scheme"] });
  };
  document.head.append(script);
})();
