document.body.textContent = "zctor inspector";
